"""What replaces the operating system: time, chance, processes and the network."""
