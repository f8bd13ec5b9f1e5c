"""What several commands use: the parser, the guards and the options of operations."""
