salt://store-check/files/mesos_files.py
