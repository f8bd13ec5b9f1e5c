# managed by Salt - edit salt/utopia-registry/files/storage.yml
# Debian's docker-registry behind utopia-registry, which checks logins and rights.
version: 0.1
log:
  accesslog: {disabled: true}
storage:
  filesystem: {rootdirectory: /var/lib/docker-registry}
  delete: {enabled: true}
  # No cache of layers: the garbage collection deletes files while this program runs.
http:
  addr: 127.0.0.1:5001
  relativeurls: true  # clients use several names and ports
