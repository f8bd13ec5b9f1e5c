FROM scratch
LABEL bench-nomad=yes
ADD rootfs.tar /
COPY serve /serve
CMD ["/bin/sh", "/serve"]
