"""What only older releases need of `utopia.client`."""
