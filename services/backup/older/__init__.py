"""What only older releases need of `services.backup`."""
