salt://log-canary/files/canary_access.py
