salt://access-log/files/access_spool.py
