"""Guard lasting files outside `data`, which the end of their instance deletes. Only the team may see their names."""
