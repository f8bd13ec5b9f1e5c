salt://store-check/files/zookeeper_files.py
