# Lets Vagrant into the disk of our box. bootstrap/drivers/vagrant_box.py puts the variable `key` before this text.
set -eu
useradd --create-home --shell /bin/bash --password '*' vagrant
install -d --mode=0700 --owner=vagrant --group=vagrant /home/vagrant/.ssh
echo "$key vagrant insecure public key" |
    install --mode=0600 --owner=vagrant --group=vagrant /dev/stdin /home/vagrant/.ssh/authorized_keys
echo 'vagrant ALL=(ALL) NOPASSWD: ALL' | install --mode=0440 /dev/stdin /etc/sudoers.d/vagrant
