salt://store-check/files/prometheus_files.py
