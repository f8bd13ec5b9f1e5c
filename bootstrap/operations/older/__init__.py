"""What only older releases need of `bootstrap.operations`."""
