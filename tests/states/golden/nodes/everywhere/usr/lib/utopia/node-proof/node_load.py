salt://node-proof/files/node_load.py
