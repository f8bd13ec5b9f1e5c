"""Let the number of instances follow the load: measure, decide, check the limits, and scale."""
