"""Check that a release is exactly one image, and that hosts can pull it. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from services.console.platform.image_name import ImageName
from services.console.platform.registries import Lookup
from services.console.rules.finding import Finding, Proposal


def exists(proposal: Proposal) -> Iterator[Finding]:
    """Refuse an image that its registry does not have."""
    image = proposal.spec.application.image
    if proposal.around.images.get(image, Lookup()).missing:
        name = ImageName.of(image)
        advice = "utopia releases   choose another one" if proposal.do == "rollback" else "check its name, or push it"
        yield Finding(
            "image",
            f"the registry does not have the image {name.repository}:{name.version or 'latest'}",
            next_steps=(advice,),
            more={"missing_image": image} if name.registry and name.registry == proposal.around.registry else {},
        )


def is_exact(proposal: Proposal) -> Iterator[Finding]:
    """Warn if the tag may name another image than people expect."""
    image = proposal.spec.application.image
    name, lookup = ImageName.of(image), proposal.around.images.get(image, Lookup())
    if lookup.unknown and name.digest:
        text = f"the tag {name.tag} was not checked, so the live image stays: {lookup.unknown}"
    elif lookup.unknown:
        text = f"{image} has no known digest, so hosts may run different images with this tag: {lookup.unknown}"
    elif lookup.digest and proposal.do == "rollback":
        text = f"that release recorded only the tag {name.tag}, so hosts may run different images"
    else:
        return
    yield Finding("image", text, refuses=False)
