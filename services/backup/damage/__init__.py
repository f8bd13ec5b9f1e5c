"""Find, remember and repair damage at the destination."""
