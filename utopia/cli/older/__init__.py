"""What commands need only for consoles of older releases."""
