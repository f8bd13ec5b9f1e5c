"""Let applications judge an update: compare their health, routes and databases with the state before it."""
