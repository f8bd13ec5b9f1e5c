"""Our programs on Mesos agents. They run on Debian's Python, without the libraries of the other services."""
