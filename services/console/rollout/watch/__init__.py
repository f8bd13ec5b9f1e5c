"""Watch a release after its deployment. If it fails, correct its record and roll it back."""
