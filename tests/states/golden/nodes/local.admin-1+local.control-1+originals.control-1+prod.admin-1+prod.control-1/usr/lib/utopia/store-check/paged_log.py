salt://store-check/files/paged_log.py
