salt://node-proof/files/registry_detour.py
