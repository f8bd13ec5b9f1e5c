salt://log-canary/files/canary_tasks.py
