"""Use Docker on this machine: build and push images, and run an application as on the platform."""
