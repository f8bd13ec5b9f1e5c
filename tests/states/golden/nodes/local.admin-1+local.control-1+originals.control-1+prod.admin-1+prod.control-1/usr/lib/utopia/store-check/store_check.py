salt://store-check/files/store_check.py
