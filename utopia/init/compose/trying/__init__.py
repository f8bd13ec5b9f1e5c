"""Try the converted services on this machine, and turn the observations into corrections and notes."""
