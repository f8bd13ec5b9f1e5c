"""What a Dockerfile takes from registries. With --no-pull, a build starts only if this machine has all of it."""

from utopia.init.compose.conversion import images

DOCKERFILE = """
ARG REGISTRY=127.0.0.1:10500
ARG VERSION=1
ARG OTHER=1
FROM --platform=linux/amd64 a:$VERSION AS Build
FROM $REGISTRY/base/debian
FROM build
RUN --mount=type=bind,from=b:${OTHER},target=/b true
from scratch
COPY --from=0 /a /a
COPY --from=build /a /a
COPY --chown=1 \\
  --from=c:3 /c /c
"""


def test_the_images_of_a_build():
    build = {"context": ".", "dockerfile_inline": DOCKERFILE, "args": {"OTHER": "2"}}
    assert images.sources(build) == ["a:1", "b:2", "c:3"]
    assert images.sources(build | {"target": "build"}) == ["a:1"]
