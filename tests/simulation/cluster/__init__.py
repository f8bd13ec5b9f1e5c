"""The real daemons, and stand-ins for the programs around them."""
