"""Run `plan --all` and `deploy --all`. Nothing changes until every image is built and every plan has passed."""

from __future__ import annotations

import argparse
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path

from utopia.cli.deploy import image, missing_keys
from utopia.cli.deploy import request as deploy_request
from utopia.cli.deploy.deployment import Deployment, check_capacity, confirm_loss
from utopia.cli.sets import fitting, reading, secrets
from utopia.cli.sets import steps as set_steps
from utopia.cli.sets.reading import Member
from utopia.cli.sets.steps import Json, Step
from utopia.cli.shared import context
from utopia.client.screen.output import Screen
from utopia_lib.base.errors import Exit
from utopia_lib.model.definition import previews, sets


def plan(args: argparse.Namespace, screen: Screen) -> int:
    """Show all plans. Raise UtopiaError if one does not pass."""
    found = Checked(args, screen)
    steps = found.planned([replace(each, repeats=True) for each in found.deployments()])
    missing_keys.announce(screen, found.keys)
    changing = [step.deployment.app for step in steps if step.plan["changed"] or step.plan.get("stores")]
    screen.gap()
    screen.line(f"`deploy --all` would change {', '.join(changing)}." if changing else "Nothing to change.")
    return Exit.OK


def deploy(args: argparse.Namespace, screen: Screen) -> int:
    """Deploy the members in their order. Raise UtopiaError if one fails."""
    return Checked(args, screen).deploy()


class Checked:
    """The members, after all checks that need no build. `secrets` come from this machine; `keys` are generated."""

    def __init__(self, args: argparse.Namespace, screen: Screen) -> None:
        self._preview = getattr(args, "preview", "")
        files = reading.files(args) if args.all else [args]
        self._args, self._screen, self._errors = args, screen, reading.Errors(screen, alone=not args.all)
        self.console = context.console(args)
        self._about = self.console.about()
        self._environment = previews.ENVIRONMENT if self._preview else self._about["environment"]
        self.members = self._read(files)
        self.keys = self._keys()
        self.secrets = {} if self._preview else self._secrets()
        copied = {(app, name) for app, names in self.secrets.items() for name in names}
        self.keys = [each for each in self.keys if copied.isdisjoint(each.key)]

    def _read(self, files: Sequence[argparse.Namespace]) -> list[Member]:
        members = []
        for own in files:
            with self._errors.of(own.file):
                text = context.text(own)
                app = context.checked(own, self._screen, text, self._environment)
                members.append(Member(own.file, text, app))
        self._errors.check()
        reading.check_conflicts({each.path: each.app for each in members}, domain=self._about["domain"])
        return reading.ordered(self._screen, members) if self._args.all else members

    def _id(self, app: str) -> str:
        return previews.member(app, self._preview) if self._preview else app

    def _keys(self) -> list[missing_keys.Missing]:
        found, is_preview = [], bool(self._preview)
        for each in self.members:
            with self._errors.of(each.path, each.app.id):
                found += missing_keys.find(self._screen, self.console, each.text, each.path, for_previews=is_preview)
        self._errors.check()
        return found

    def _generated(self, app: str) -> list[str]:
        return missing_keys.names([each for each in self.keys if each.app == app])

    def _secrets(self) -> dict[str, list[str]]:
        found, environment = {}, self._about["environment"]
        for each in self.members:
            with self._errors.of(each.path, each.app.id):
                generated = self._generated(each.app.id)
                if names := secrets.offered(self._args, self.console, each.app, generated):
                    found[each.app.id] = names
                deploy_request.check_secrets(self.console, each.app, environment, [*names, *generated])
        self._errors.check()
        if found:
            secrets.agree(self._args, self._screen, found, environment)
        return found

    def _check_owners(self) -> None:
        """Refuse another project's name before the builds, which can take minutes. The plans check it again."""
        built = [each for each in self.members if image.is_built_here(each.app, Path(each.path).parent)]
        for each in () if self._preview else built:
            with self._errors.of(each.path, each.app.id):
                deploy_request.check_owner(self.console, each.app, self._about)
        self._errors.check()

    def deploy(self) -> int:
        """Build, plan and deploy the members."""
        args, screen, yes = self._args, self._screen, getattr(self._args, "yes", False)
        self._check_owners()
        if self._preview:  # its plan leaves out each secret that has no value
            missing_keys.generate(screen, self.keys)
            self.keys = []
        deployments = [
            replace(each, timeout=args.timeout, wait=args.wait, verdict=args.verdict, yes=yes)
            for each in self.deployments()
        ]
        with ExitStack() as places:
            for each in deployments:  # before the builds: a faster build must not overtake
                places.enter_context(each.queued("deploy"))
            steps = self.planned(deployments, {"why": args.why, "rollback": not args.no_rollback})
            screen.gap()
            confirm_loss(screen, [step.plan for step in steps], yes=yes)
            for member in (each for each in self.members if each.app.id in self.secrets):
                secrets.copy_as_owner(screen, self.console, member.app, self.secrets[member.app.id])
            missing_keys.generate(screen, self.keys)
            return set_steps.run(screen, steps)

    def deployments(self) -> list[Deployment]:
        """Return one for each member, in their order."""
        return [
            Deployment(screen=self._screen, console=self.console, app=self._id(each.app.id)) for each in self.members
        ]

    def planned(self, deployments: Sequence[Deployment], more: Mapping[str, object] | None = None) -> list[Step]:
        """Build and plan all members, and raise UtopiaError if one fails. `more`: for the requests of `deploy`."""
        steps, requests, cycles = [], self._requests(), reading.cycles(self.members)
        left: Json = {}  # on the hosts, after the members before
        for member, deployment, request in zip(self.members, deployments, requests, strict=True):
            self._screen.gap()
            request.update(more or {})
            with self._errors.of(member.path, deployment.app):
                made = deployment.plan(request | {"left": left})
                if member.app.id in cycles and not made.get("exists"):
                    self._screen.remark(cycles[member.app.id])
                if more:
                    set_steps.check_free(deployment, made)
                steps.append(Step(member, deployment, request, made))
                if running := made["running"]:
                    self._screen.line(f"{running['by']} is deploying release {running['release']} of {made['app']}.")
                else:
                    request["image"] = made["image"]  # a tag may move until its turn
                    check_capacity(fitting.without_own_advice(made) if self.members[1:] else made)
                    left = made["capacity"].get("left", left)
        is_short = not all(each.plan["running"] or each.plan["capacity"]["fits"] for each in steps)
        is_whole = len(steps) == len(self.members) > 1
        self._errors.check(fitting.advice(steps, self._environment) if is_short and is_whole else ())
        return steps

    def _requests(self) -> list[Json]:
        requests, names = [], {each.app.id for each in self.members}
        if self._preview:
            names |= {f"{each.app.team}/{own.name}" for each in self.members for own in each.app.databases.values()}
        for each in self.members:
            own = reading.changed(self._args, file=each.path)
            if image.is_built_here(each.app, Path(each.path).parent):
                self._screen.gap()
                self._screen.line(f"The image of {each.app.id}:")
            elif each.app.image and self._args.all:  # the tag of a commit means nothing to postgres:17
                own = reading.changed(own, tag="", build=False)
                if self._args.tag:
                    self._screen.remark(f"--tag does not apply to {each.app.id}, which has `image: {each.app.image}`.")
            expected = {
                "expected_apps": sorted(map(self._id, sets.used(each.app) & names)),
                "preview": self._preview,
                "expected_secrets": [*self.secrets.get(each.app.id, ()), *self._generated(each.app.id)],
            }
            with self._errors.of(each.path, self._id(each.app.id)):
                start = {"file": each.text, **{key: value for key, value in expected.items() if value}}
                requests.append(
                    deploy_request.completed(own, self._screen, self.console, each.app, about=self._about, start=start)
                )
        self._errors.check()
        return requests
