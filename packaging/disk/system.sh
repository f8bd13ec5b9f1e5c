#!/bin/sh
# Turns a container of the machine image into the system of a virtual machine. Its own file system is at /mnt, without
# the files that the engine mounts over it.
set -eu

# packaging/image/container.sh has switched off what a container must not do.
find /etc/sysctl.d -lname /dev/null -delete
systemctl unmask --quiet \
    systemd-udevd.service systemd-udev-trigger.service systemd-udevd-control.socket systemd-udevd-kernel.socket \
    systemd-modules-load.service systemd-remount-fs.service systemd-logind.service user@.service \
    dev-hugepages.mount dev-mqueue.mount
rm -f /mnt/.dockerenv # systemd would take the machine for a container

# Only the drivers for the disks and network cards of QEMU and VirtualBox: an emulated machine needs long to unpack all.
install -d /etc/initramfs-tools/conf.d /usr/share/initramfs-tools/modules.d
printf '%s\n' MODULES=list RESUME=none FSTYPE=ext4 >/etc/initramfs-tools/conf.d/utopia
printf '%s\n' virtio_pci virtio_blk virtio_scsi ahci ata_piix sd_mod ext4 virtio_net e1000 \
    >/usr/share/initramfs-tools/modules.d/utopia
echo 'LABEL=root / ext4 defaults,x-systemd.growfs 0 1' >/etc/fstab

echo "step: kernel and boot loader"
apt-get --quiet --quiet update
apt-get --quiet --quiet --yes --no-install-recommends install \
    linux-image-amd64 initramfs-tools zstd cloud-initramfs-growroot grub-pc-bin e2fsprogs fdisk \
    ifupdown isc-dhcp-client
# It waits for all devices, and fails if that takes long. The drivers of the network cards are loaded by then.
systemctl mask --quiet ifupdown-pre.service

# Debian points these two links to each new kernel, so this file never changes.
install -d /boot/grub
cat >/boot/grub/grub.cfg <<'END'
linux /vmlinuz root=LABEL=root ro net.ifnames=0 console=tty0 console=ttyS0,115200 quiet systemd.show_status=yes
initrd /initrd.img
boot
END

cat >/etc/network/interfaces <<'END'
source /etc/network/interfaces.d/*

auto lo
iface lo inet loopback

auto eth0
iface eth0 inet dhcp
END
echo utopia >/mnt/etc/hostname
printf '%s\n' '127.0.0.1 localhost' '::1 localhost ip6-localhost ip6-loopback' >/mnt/etc/hosts

# Where no time server answers, the machine keeps the time that it got from its host.
install -d /etc/chrony/conf.d
echo 'local stratum 10' >/etc/chrony/conf.d/50-virtual-machine.conf
