salt://access-log/files/access_outputs.py
