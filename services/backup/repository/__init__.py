"""Read and write backups at a destination. Only the standard library is used, because `bootstrap` imports this."""
