"""Type what the manual of a release says, and compare the results with those of that release."""
