salt://log-canary/files/canary_journal.py
