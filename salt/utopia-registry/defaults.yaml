# The registry for container images. Debian's docker-registry stores them. utopia-registry in front of it checks logins and
# rights. `settings: {utopia-registry: {...}}` of an environment overrides these keys.
packages: [docker-registry]  # Debian packages to install
data_dir: /var/lib/docker-registry  # folder of the images
keep_days: 30  # days that an image stays after its push, if no release needs it
# Ids of the user docker-registry. They are the same on every node, so that restored images keep their owner.
uid: 620
gid: 620  # id of that user's group
