salt://access-log/files/access_sender.py
