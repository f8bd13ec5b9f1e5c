"""What only older releases need of `bootstrap.health`."""
