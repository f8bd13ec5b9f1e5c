#!/bin/sh
# Writes the file system at /mnt to the empty file $1, as the only partition of a disk that a BIOS boots.
# grub-install needs a block device, so this does its two writes: the boot sector, and the rest before the partition.
set -eu
disk=$1 start=2048 grub=/usr/lib/grub/i386-pc

echo "step: file system"
touch /etc/.updated /var/.updated # the first boot has nothing to update
echo "start=$start, type=83, bootable" | sfdisk --quiet --no-reread --no-tell-kernel "$disk"
kib=$((($(stat --format=%s "$disk") / 512 - start) / 2))
mke2fs -q -t ext4 -L root -E "offset=$((start * 512)),nodiscard,assume_storage_prezeroed=1" -d /mnt "$disk" "${kib}k"

grub-mkimage --format=i386-pc --prefix='(hd0,msdos1)/boot/grub' --output=/tmp/core.img \
    biosdisk part_msdos ext2 normal linux boot
dd if="$grub/boot.img" of="$disk" bs=440 count=1 conv=notrunc status=none
dd if=/tmp/core.img of="$disk" bs=512 seek=1 conv=notrunc status=none
