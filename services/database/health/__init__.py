"""Find out whether a client can connect and commit, and keep a full disk from ending the instance."""
