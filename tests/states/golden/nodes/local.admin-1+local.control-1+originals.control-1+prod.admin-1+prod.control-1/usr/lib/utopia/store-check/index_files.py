salt://store-check/files/index_files.py
