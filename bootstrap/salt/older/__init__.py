"""What only older releases need of `bootstrap.salt`."""
