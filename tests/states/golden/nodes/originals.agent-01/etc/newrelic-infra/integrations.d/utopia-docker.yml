# managed by Salt - edit salt/newrelic-infra/files/docker.yml.jinja
integrations:
  - name: nri-docker
    interval: 15s
    cli_args: [-docker_client_version=]  # empty: negotiate. Its default is 1.44, which Docker 20.10 lacks
    when: {file_exists: /var/run/docker.sock}
    labels: {environment: "originals", node: "agent-01"}
