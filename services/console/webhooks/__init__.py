"""Send the results of deployments and failed jobs to the webhook of their team."""
