"""Back up the whole platform with restic. It runs on the admin node."""
