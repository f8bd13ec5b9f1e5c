"""Serve developers: deploy, explain and roll back applications for `utopia`, and keep their releases in ZooKeeper."""
