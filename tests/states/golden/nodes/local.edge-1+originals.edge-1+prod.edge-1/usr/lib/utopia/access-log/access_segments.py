salt://access-log/files/access_segments.py
