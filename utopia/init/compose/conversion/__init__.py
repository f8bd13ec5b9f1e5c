"""Map the services of a Compose project to settings of utopia.yaml. `converting.convert` is the entry point."""
