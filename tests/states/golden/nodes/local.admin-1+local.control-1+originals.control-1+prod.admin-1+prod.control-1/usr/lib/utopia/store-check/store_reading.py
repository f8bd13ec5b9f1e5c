salt://store-check/files/store_reading.py
