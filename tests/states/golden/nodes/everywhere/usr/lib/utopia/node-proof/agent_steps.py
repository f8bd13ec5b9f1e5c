salt://node-proof/files/agent_steps.py
