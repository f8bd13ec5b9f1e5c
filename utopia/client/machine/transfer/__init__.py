"""Move images between the engine and the registry, where the engine cannot reach or trust the registry."""
