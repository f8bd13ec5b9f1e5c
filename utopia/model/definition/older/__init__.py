"""Keep what only programs for older releases need."""
