"""The checks. Each module reports violations to the story."""
