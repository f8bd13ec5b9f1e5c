"""Functions of 0.2.0 that the console itself no longer calls. moved.py gives them their old names."""
