"""What only older releases need of `utopia.init`."""
