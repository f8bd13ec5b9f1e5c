salt://log-canary/files/log_canary.py
