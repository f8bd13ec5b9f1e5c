"""Our programs on nodes and in the images of databases; each folder but common/ has its own."""

from utopia.base.older.module_paths import MOVED  # noqa: F401 - the import makes the released paths work
