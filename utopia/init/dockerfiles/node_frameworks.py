"""Find out what the build of a Node project produces: a static site, or a server with its command."""

from __future__ import annotations

import re

from utopia.init.dockerfiles.project import Document, NoCommandError, Project, UnclearError, is_plain, search
from utopia.init.dockerfiles.static import Site

_FOR_DEVELOPMENT = re.compile(
    r"(\S+=\S+ |cross-env )*(vite(?!-)|ng serve|(react-scripts|craco|docusaurus) (\S+ )?start|vue-cli-service serve"
    r"|parcel|(astro|next|nuxt) dev|astro preview|gatsby develop|webpack serve|webpack-dev-server"
    r"|eleventy|nest start)\b"
)
_SERVERS = {  # a dependency -> the command for what it builds
    "next": "next start",
    "nuxt": "node .output/server/index.mjs",
    "@astrojs/node": "node dist/server/entry.mjs",
    "@sveltejs/adapter-node": "node build",
    "@nestjs/core": "node dist/main",
}
_SITES = {  # the first one counts, because many tools also depend on Vite
    "@sveltejs/adapter-static": Site("build"),
    "@docusaurus/core": Site("build"),
    "@11ty/eleventy": Site("_site"),
    "astro": Site("dist"),
    "gatsby": Site("public"),
    "react-scripts": Site("build", one_page=True),
    **dict.fromkeys(("@vue/cli-service", "vite", "parcel", "webpack-dev-server"), Site("dist", one_page=True)),
}


def result(project: Project, package: Document) -> Site | str:
    """Return the site, or the command of the server. Raise UnclearError."""
    used = {*package.get(dict, "dependencies"), *package.get(dict, "devDependencies")}
    start, builds = package.get(str, "scripts", "start").strip(), package.find("scripts", "build")
    if builds and (site := _exported(project)):
        return site
    if start and not (builds and _FOR_DEVELOPMENT.match(start)):
        return start
    if servers := [command for name, command in _SERVERS.items() if builds and name in used]:
        return package.get(str, "scripts", "start:prod") or servers[0]
    if project.having("server.js") and not start:  # as `npm start` does
        return "node server.js"
    return (_site(project, used) if builds else None) or _without_framework(project, package)


def _without_framework(project: Project, package: Document) -> Site | str:
    main, builds = package.get(str, "main"), package.find("scripts", "build")
    if is_plain(main) and ((project.folder / main).is_file() or (builds and "/" in main)):
        return f"node {main}"
    if project.having("index.html") and not builds and not package.find("dependencies"):
        return Site(".")
    if files := project.having("index.js", "index.mjs", "app.js", "main.js", "server.mjs"):
        return f"node {files[0]}"
    raise NoCommandError("found Node, but package.json has no script `start` for production, and builds no known site")


def _settings(project: Project, *tools: str) -> str:
    """Return the tools' configuration, without lines that are comments."""
    text = project.text(*project.having(*(f"{tool}.config.*" for tool in tools)))
    return re.sub(r"(?m)^[ \t]*(//|/?\*).*", "", text)


def _exported(project: Project) -> Site | None:
    """Return the site of a framework whose server is turned off."""
    if re.search(r"""output:\s*["']export""", settings := _settings(project, "next")):
        return Site(search(r"""distDir:\s*["']([^"']+)""", settings) or "out")
    return (
        Site("build/client", one_page=True) if re.search(r"ssr:\s*false", _settings(project, "react-router")) else None
    )


def _site(project: Project, used: set[str]) -> Site | None:
    if "@sveltejs/kit" in used and "@sveltejs/adapter-static" not in used:
        raise UnclearError("SvelteKit has no adapter for a container", "use @sveltejs/adapter-node or adapter-static")
    for name, content in project.json("angular.json").get(dict, "projects").items():
        build = Document(name, Document(name, content).find("architect", "build"))
        kind = build.get(str, "builder").rpartition(":")[2]
        if kind.startswith(("application", "browser")) and "@angular/ssr" not in used:
            folder = build.get(str, "options", "outputPath") or build.get(str, "options", "outputPath", "base")
            inner = build.get(dict, "options", "outputPath").get("browser", "browser") if kind == "application" else ""
            return Site(f"{folder or f'dist/{name}'}/{inner}", one_page=True)
    if not project.below("index.html", 1):  # then Vite builds a server or a library
        used = used - {"vite"}
    site = next((site for name, site in _SITES.items() if name in used), None)
    folder = search(r"""outDir:\s*["']([^"']+)""", _settings(project, "vite", "astro"))
    return site and Site(folder or site.folder, site.one_page)
