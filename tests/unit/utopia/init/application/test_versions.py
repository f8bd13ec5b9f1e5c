"""Advice for logs of packages that do not fit their language or each other."""

import pytest

from utopia.init.application import versions

SLIM = "python:3.13-slim"


@pytest.mark.parametrize(
    ("base", "log", "step"),
    [
        (SLIM, "ImportError: cannot import name 'Mapping' from 'collections'", "by python:3.9-slim"),
        ("python:3", "ModuleNotFoundError: No module named 'cgi'", "by python:3.12"),
        (SLIM, "ImportError: cannot import name 'url_quote' from 'werkzeug.urls'", "`Werkzeug<2.3`"),
        (SLIM, "ModuleNotFoundError: No module named 'pkg_resources'", "`setuptools<81`"),
        (SLIM, "ModuleNotFoundError: No module named 'rare'", "add its package"),
        (SLIM, "ModuleNotFoundError: No module named 'psycopg'", "`psycopg[binary]`"),
        (
            SLIM,
            "- couldn't import psycopg 'binary' implementation: No module named 'psycopg_binary'",
            "`psycopg[binary]`",
        ),
        (SLIM, "error: command 'gcc' failed\nERROR: Failed building wheel for a", f"{SLIM} by python:3.13"),
        (SLIM, "ERROR: No matching distribution found for pywin32==306", "delete pywin32"),
        ("python:3.13", "ERROR: Failed building wheel for a", "by python:3.11"),
        ("python:3.9", "Package 'a' requires a different Python: 3.9.1 not in '>=3.11'", "by python:3.11"),
        ("node:24-slim AS build", "code: 'ERR_OSSL_EVP_UNSUPPORTED'", "--openssl-legacy-provider"),
        ("node:24-slim", "gyp ERR! find Python", "node:24-slim by node:24"),
        ("node:24", "> next build\nType error: Argument of type", "ignoreBuildErrors: true"),
        ("node:24", "> next build\n3:10  Error: 'a' is never used", "ignoreDuringBuilds: true"),
        ("node:24", "Image Optimization using the default loader is not compatible with export", "unoptimized: true"),
        ("node:24", "> tsc -b && vite build\na.ts(1,2): error TS6133: a", '"build": "vite build"'),
        ("node:24", "gyp ERR! build error", "by node:20"),
        ("node:24", "`npm ci` can only install packages when", "by `npm install`"),
    ],
)
def test_a_known_sign_gets_the_change(base, log, step):
    cause, steps = versions.advice(log.splitlines(), f"# A comment\nFROM {base}\n")
    assert cause
    assert step in steps[0]


@pytest.mark.parametrize("base", [SLIM, "node:24", "golang", ""])
def test_another_failure_gets_no_guess(base):
    assert versions.advice(["KeyError: 'A'"], f"FROM {base}") == ("", ())
