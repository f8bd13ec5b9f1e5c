"""Load the address of a new release as a browser would, and report what that browser gets."""
