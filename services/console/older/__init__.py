"""What only older releases need of the console."""
