salt://node-proof/files/node_proof.py
