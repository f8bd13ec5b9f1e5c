"""The program that removes the platform from one host. It is sent over SSH, and needs only Python's own library."""
