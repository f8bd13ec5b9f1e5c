"""Snapshots of a change from release 1 to release 2, for rules that need no platform."""

from dataclasses import replace

from services.console.platform.marathon import parse
from services.console.records.documents import Job, Journal
from services.console.rollout.snapshot import Part, Role, Snapshot

APP = "/shop/cart"
JOB = Job(id="j", app="shop/cart", do="deploy", release=2, by="dev1", at=0.0, base="1", definition={}, previous=1)


def app(version="2", release=2, deployments=("d",), **fields):
    document = {"id": APP, "version": version, "labels": {"UTOPIA_RELEASE": str(release)}}
    return parse(document | {"deployments": [{"id": each} for each in deployments]} | fields)


def snapshot(step, main, job=JOB, journal=None, **fields):
    parts = (Part(Role.MAIN, "web", APP, job.base, app=main),)
    return Snapshot(job=job, journal=Journal(id="j", step=step, **journal or {}), now=1, clock=1, parts=parts, **fields)


def answered(before, *answers):
    return replace(before, answers=(*before.answers, *answers))


def later(before, decision, seconds=1):
    """Return the snapshot of the next turn, if the platform has not changed."""
    times = {"now": before.now + seconds, "clock": before.clock + seconds}
    return replace(before, journal=decision.journal, marks=decision.marks, **times)
