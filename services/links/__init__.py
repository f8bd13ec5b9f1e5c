"""utopia-links: leads calls between applications from agent to agent, with packet rules."""
