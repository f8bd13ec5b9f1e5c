salt://store-check/files/store_aside.py
