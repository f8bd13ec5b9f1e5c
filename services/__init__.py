"""Our programs on nodes and in the images of databases; each folder but common/ has its own."""
