"""What the handlers share."""

from __future__ import annotations

from aiohttp import web

from services.router.router import Router

ROUTER: web.AppKey[Router] = web.AppKey("router", Router)
