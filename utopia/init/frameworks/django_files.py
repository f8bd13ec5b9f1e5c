"""Serve Django's static files and uploads. Without DEBUG, Django serves neither."""

from __future__ import annotations

import posixpath
import re

from utopia.init.frameworks import edits, folders
from utopia.init.frameworks.code import Code
from utopia.init.frameworks.django_settings import ROOT, Settings
from utopia.init.frameworks.proposal import DATA, Proposal
from utopia.init.frameworks.result import Change

_ELSEWHERE = re.compile(r"(?i)storages\.backends|s3|cloudinary|gcloud|azure")
_PLAIN_STORAGE = "django.contrib.staticfiles.storage.StaticFilesStorage"
_MEDIA = f"{DATA}/media"


def static(code: Code, settings: Settings, proposal: Proposal) -> list[str]:
    """Return the lines that let WhiteNoise serve the static files."""
    storage = (
        settings.text("STATICFILES_STORAGE") + settings.text("STORAGES").partition("'staticfiles'")[2].partition("}")[0]
    )
    if (
        not settings.has("STATIC_URL")
        or _ELSEWHERE.search(storage)
        or "nginx" in code.start
        or "WHITENOISE_USE_FINDERS" in code.files[settings.file]
    ):
        return []
    lines = []
    if "whitenoise" not in settings.text("MIDDLEWARE").lower() and not code.first(
        r"\bWhiteNoise\(|django_heroku\.settings"
    ):
        lines.append('MIDDLEWARE = [*MIDDLEWARE[:1], "whitenoise.middleware.WhiteNoiseMiddleware", *MIDDLEWARE[1:]]')
        if not code.uses("whitenoise"):
            edits.install(code, proposal, "whitenoise", "to serve the static files")
    if not (settings.has("STATIC_ROOT") and "collectstatic" in code.dockerfile + code.start):
        lines.append("WHITENOISE_USE_FINDERS = True  # so the image needs no collectstatic")
        if "Manifest" in settings.text("STATICFILES_STORAGE"):
            lines.append(f'STATICFILES_STORAGE = "{_PLAIN_STORAGE}"')
        elif "Manifest" in storage:
            lines.append(f'STORAGES["staticfiles"] = {{"BACKEND": "{_PLAIN_STORAGE}"}}')
    return lines if settings.has("MIDDLEWARE") else []


def has_uploads(code: Code, settings: Settings) -> bool:
    """Return whether it may save uploads as files."""
    storage = (
        settings.text("DEFAULT_FILE_STORAGE") + settings.text("STORAGES").partition("'default'")[2].partition("}")[0]
    )
    is_certain = not (settings.conditions("DEFAULT_FILE_STORAGE") or settings.conditions("STORAGES"))
    receives = code.first(r"\b(File|Image)Field\(|request\.FILES|default_storage|FileSystemStorage") or code.uses(
        "wagtail", "django-ckeditor"
    )
    return bool(receives) and not (is_certain and _ELSEWHERE.search(storage))


def media_folder(code: Code, settings: Settings) -> str:
    """Return MEDIA_ROOT as a path in the image, or an empty text if it is unknown."""
    path = settings.path("MEDIA_ROOT")
    if path.startswith(ROOT):
        path = code.image.place(posixpath.relpath(path, ROOT))
    return path and posixpath.normpath(posixpath.join(code.image.workdir, path))


def media(code: Code, settings: Settings, proposal: Proposal) -> list[str]:
    """Keep the uploads. Return the lines that the settings need."""
    if not has_uploads(code, settings):
        return []
    _serve(code, proposal)
    if (path := media_folder(code, settings)) and folders.can_be_data(code, path):
        proposal.data(path, folders.WHAT)  # in its place, so that it starts with the image's files
        return []
    if not proposal.data(DATA, folders.WHAT):
        return []
    for name in (each for each in settings.variables("MEDIA_ROOT") if "MEDIA" in each):
        proposal.config(name, _MEDIA, folders.WHAT, over_image=True)
        return []
    return [f'MEDIA_ROOT = "{_MEDIA}"  # in `data`, so a restart keeps the uploads']


def _serve(code: Code, proposal: Proposal) -> None:
    """Django's helper `static()` does nothing without DEBUG."""
    line = code.first(r"\bstatic\(\s*(settings\.)?MEDIA_URL|^[ \t]*settings\.MEDIA_URL, *(document_root.*)?$")
    if line and not code.first(r"views\.static import serve") and "nginx" not in code.start:
        lines = (
            "",
            "from django.conf import settings",
            "from django.urls import re_path",
            "from django.views.static import serve",
            "",
            "media = rf\"^{settings.MEDIA_URL.lstrip('/')}(?P<path>.+)$\"",
            'urlpatterns += [re_path(media, serve, {"document_root": settings.MEDIA_ROOT})]',
        )
        proposal.change(Change(line.file, "if every visitor may read the uploads, as with DEBUG", lines))
