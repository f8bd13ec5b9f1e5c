"""Keep, move, back up and restore the `data` folders of applications and databases."""
