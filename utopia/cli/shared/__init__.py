"""What several commands use: the parser, the target, and input."""
