"""Find out what the framework of a project needs on the platform. Pure: no code of the project runs."""
