"""What only programs for older releases need of the checks."""
