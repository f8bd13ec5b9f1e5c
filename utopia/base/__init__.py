"""Errors, files and words of the command line. `bootstrap` and the services use them, too."""
