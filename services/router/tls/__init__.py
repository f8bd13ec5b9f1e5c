"""The certificates of the edge: where they are kept, and which one serves which host name."""
