"""Turn a Compose project into applications. `reading` knows only Compose, and `conversion` maps its result."""
