"""Store and read what is known about releases and their deployments."""
