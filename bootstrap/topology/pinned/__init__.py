"""Find the changes of a topology that would leave stored data behind. `phases.pinned` asks the nodes."""
