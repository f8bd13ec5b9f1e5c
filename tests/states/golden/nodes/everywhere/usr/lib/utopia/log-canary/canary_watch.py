salt://log-canary/files/canary_watch.py
