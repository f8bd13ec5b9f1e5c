salt://node-proof/files/node_updates.py
