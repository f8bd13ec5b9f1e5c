"""Build the utopia-mesos package from the published build of the Mesos library."""
