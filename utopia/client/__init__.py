"""Talk to the console, to Docker on this machine, and to the screen."""
