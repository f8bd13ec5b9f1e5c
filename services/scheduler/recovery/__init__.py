"""Tell a lost store from a first start, and adopt the running tasks after a restore."""
