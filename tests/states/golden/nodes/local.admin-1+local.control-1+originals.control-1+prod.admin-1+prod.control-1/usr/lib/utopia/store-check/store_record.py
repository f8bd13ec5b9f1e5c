salt://store-check/files/store_record.py
