"""`bootstrap recovery --store`: read every copy of a store, and take the way back that loses least."""
