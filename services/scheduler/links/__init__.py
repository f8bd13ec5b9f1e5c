"""Tell each agent whom its tasks call, and collect what the agents refuse. See services/common/links.py."""
