salt://node-proof/files/node_pending.py
