"""What an application is: its definition, rules and target. `bootstrap` and the services use it, too."""
