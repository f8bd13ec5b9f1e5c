"""Draft the Dockerfile of a static site, which Debian's nginx serves."""

from __future__ import annotations

import posixpath
from typing import NamedTuple

from utopia.init.dockerfiles.draft import PORT, Draft, debian
from utopia.init.dockerfiles.project import Project, UnclearError, is_plain, search

INDEXES = (
    "index.html",
    *(f"{name}/index.html" for name in ("public", "dist", "build", "_site", "site", "www", "html")),
)
_NGINX = r"""daemon off; pid /tmp/nginx.pid; error_log stderr; events {}
http {
  include mime.types; types { text/javascript mjs; } default_type application/octet-stream;
  access_log /dev/stdout; absolute_redirect off; server_tokens off;
  gzip on; gzip_vary on; gzip_types text/css text/javascript application/javascript image/svg+xml;
  # A browser must ask again for each file without a hash in its name, or it mixes two releases.
  map $uri $caching { "~[.-](?=[a-z_-]*[A-Z0-9])[A-Za-z0-9_-]{8,}[.](?!html)[a-z0-9]+$" ""; default no-cache; }%s
  server {
    listen %d; root /site; error_page 404 /404.html; add_header Cache-Control $caching always;
    location ~ /[.](?!well-known/)|utopia[.]yaml$|^/Dockerfile$ { return 404; }
    location / { try_files $uri $uri.html $uri/ %s; }
  }
}"""

_ONE_PAGE = r"""
  # An unknown path gets the page, but a missing script or picture gets 404.
  map "$uri $http_accept" $page {
    "~^[^ ]*[.](m?js|css|map|wasm) " /.none; ~text/html /index.html; "~^[^ ]*[.][^/ ]* " /.none; default /index.html;
  }"""


class Site(NamedTuple):
    """`one_page`: its scripts choose the content, so each unknown path gets index.html."""

    folder: str
    one_page: bool = False


def draft(project: Project) -> Draft:
    """Return the draft. Raise UnclearError."""
    settings = project.text("Staticfile")  # of Cloud Foundry's buildpack
    folder = search(r"""^root:[ \t"']*([^\s"']+)""", settings)
    folder = folder or posixpath.dirname(next(iter(project.having(*INDEXES)), "")) or "."
    site = Site(folder, bool(search(r"^(pushstate: *enabled|index_fallback: *true)", settings)))
    lines = [*debian(project.registry)[0], *served(project, site)]
    if folder != ".":
        return Draft(f"a static site in {folder}", lines)
    note = "all files in this folder become public, except hidden ones and those in .dockerignore"
    return Draft("a static site", lines, ["**/node_modules"], [note])


def served(project: Project, site: Site, built_in: str = "") -> list[str]:
    """Return the last stage. `built_in`: the project's folder in the stage `build`. Raise UnclearError."""
    if not is_plain(site.folder):
        cause = f"the site is in {site.folder[:80]!r}"
        raise UnclearError(cause, "use a folder inside the project, with a name of letters, digits, '-' and '_'")
    settings = _NGINX % ((_ONE_PAGE, PORT, "$page =404") if site.one_page else ("", PORT, "=404"))
    source = posixpath.normpath(posixpath.join(built_in, site.folder))
    return [
        f"FROM {debian(project.registry)[1]}",
        "RUN apt-get update && apt-get install --yes --no-install-recommends nginx \\",
        "    && rm -rf /var/lib/apt/lists/* && chown -R www-data /var/lib/nginx",
        r"RUN printf '%s\n' > /etc/nginx/nginx.conf" + "".join(f" \\\n    '{line}'" for line in settings.splitlines()),
        f"COPY {'--from=build ' if built_in else ''}--chown=www-data:www-data {source} /site",
        "USER www-data",
        f"EXPOSE {PORT}",
        "STOPSIGNAL SIGQUIT",
        'CMD ["/usr/sbin/nginx", "-e", "stderr"]',
    ]
