salt://node-proof/files/node_steps.py
