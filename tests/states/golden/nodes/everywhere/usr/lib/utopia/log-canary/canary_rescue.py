salt://log-canary/files/canary_rescue.py
