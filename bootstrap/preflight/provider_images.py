"""List what providers put into their Debian images. It is not the owner's choice, so it stops no run."""

_HETZNER = "/etc/sysctl.d/99-hetzner.conf"  # hetzneronline/installimage, functions.sh
_GCP = "/etc/sysctl.d/60-gce-network-security.conf"  # GoogleCloudPlatform/guest-configs

# File, key and value. Our files come later at each boot.
SETTINGS = frozenset(
    {
        (_HETZNER, "net.ipv4.conf.all.rp_filter", "1"),
        (_HETZNER, "vm.swappiness", "0"),
        (_GCP, "net.ipv4.conf.all.rp_filter", "1"),
        (_GCP, "net.ipv4.ip_forward", "0"),
        (_GCP, "kernel.panic", "10"),
    }
)
# Port -> process of Google's Ops Agent. It listens on all addresses, but only reads its own metrics there.
AGENT_PORTS = {20201: "otelopscol", 20202: "fluent-bit"}
