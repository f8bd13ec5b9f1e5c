"""Ways to use and inspect what runs: browsers, a terminal, APIs and packet captures."""
