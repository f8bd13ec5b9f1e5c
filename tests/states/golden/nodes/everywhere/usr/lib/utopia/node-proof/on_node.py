salt://node-proof/files/on_node.py
