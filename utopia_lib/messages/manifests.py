"""Name the kinds of image manifests. A registry hides or converts those that a client does not accept."""

KINDS = (
    "application/vnd.docker.distribution.manifest.v2+json",
    "application/vnd.docker.distribution.manifest.list.v2+json",
    "application/vnd.oci.image.manifest.v1+json",
    "application/vnd.oci.image.index.v1+json",
)
ACCEPTED = ", ".join(KINDS)
