#!/bin/sh
# Adds to a disk what a machine of driver qemu needs. At each boot it reads its identity from QEMU's firmware
# configuration, which only root can read: see bootstrap/drivers/qemu_machine.py.
set -eu
cat >/usr/local/sbin/qemu-identity <<'END'
#!/bin/bash
set -eu
modprobe qemu_fw_cfg
given=/sys/firmware/qemu_fw_cfg/by_name/opt/utopia
if [ ! -e /etc/ssh/ssh_host_ed25519_key.pub ]; then # the first boot; later, keys may have been rotated
    cat "$given/name/raw" >/etc/hostname
    hostname --file /etc/hostname
    install -d --mode=0700 /root/.ssh
    install --mode=0600 /dev/stdin /root/.ssh/authorized_keys <"$given/authorized_keys/raw"
    install --mode=0600 /dev/stdin /etc/ssh/ssh_host_ed25519_key <"$given/host_key/raw"
    ssh-keygen -y -f /etc/ssh/ssh_host_ed25519_key >/etc/ssh/ssh_host_ed25519_key.pub
fi
printf 'auto eth1\niface eth1 inet static\n    address %s\n' "$(<"$given/address/raw")" >/etc/network/interfaces.d/eth1
END
# The hardware clock has only whole seconds, and the nodes must agree better than that.
cat >/etc/network/if-up.d/qemu-clock <<'END'
#!/bin/bash
set -eu
if [ "$IFACE" = eth0 ]; then
    read -r -t 60 now </dev/tcp/10.0.2.100/13
    date --set="@$now"
fi
END
chmod +x /usr/local/sbin/qemu-identity /etc/network/if-up.d/qemu-clock
cat >/etc/systemd/system/qemu-identity.service <<'END'
[Unit]
Description=Name, address and keys of this machine
DefaultDependencies=no
After=local-fs.target
Before=networking.service ssh.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/local/sbin/qemu-identity
[Install]
WantedBy=multi-user.target
END
systemctl enable --quiet qemu-identity.service
