"""Deploy, watch and roll back applications: the developers' command line."""

__version__ = "0.7.0"
