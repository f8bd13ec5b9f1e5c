"""Get from a project to its utopia.yaml: read its files and its framework, and try it."""
