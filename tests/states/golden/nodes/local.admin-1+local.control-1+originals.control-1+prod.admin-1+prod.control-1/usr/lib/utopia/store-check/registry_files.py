salt://store-check/files/registry_files.py
