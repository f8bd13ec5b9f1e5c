salt://access-log/files/access_receiver.py
