# The registry for container images. Debian's docker-registry stores them. utopia-registry in front of it checks logins and
# rights. `settings: {utopia-registry: {...}}` of an environment overrides these keys.
packages: [docker-registry]
data_dir: /var/lib/docker-registry  # the images
keep_days: 30  # after its push, for an image that no release needs
# Of the user docker-registry. They are the same on every node, so that restored images keep their owner.
uid: 620
gid: 620
