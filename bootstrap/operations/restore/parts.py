"""`bootstrap restore --part ...`: restore what one lost thing had, while the rest of the platform runs."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing

from bootstrap.backups import service
from bootstrap.backups.source import Contents
from bootstrap.base import paths
from bootstrap.base.errors import BackupError, RefusedError, UsageError
from bootstrap.base.report import Report
from bootstrap.drivers.docker import DockerDriver
from bootstrap.operations import LATEST, new_hosts
from bootstrap.operations.node import start
from bootstrap.operations.node.order import Operation
from bootstrap.operations.restore import from_hosts, plans, roles
from bootstrap.operations.restore.proposal import Proposal
from bootstrap.operations.restore.request import Request, own_lineage
from bootstrap.operations.run import run_operation
from bootstrap.phases import Context, state_copy
from bootstrap.phases.execute import Outcome, exclusive
from bootstrap.phases.live import last_copies
from bootstrap.state import restored_folder, shared_files, state_folder
from bootstrap.topology import backup, config, parts, plan, registry, release_record
from bootstrap.topology.model import Cluster
from bootstrap.topology.plan import Phase, Plan
from utopia_lib.backups.manifest import PLATFORM, from_json


class Admin(Proposal):
    """A new admin node, with the images that the lost one had. The state folder may be lost, too.

    `given_up`: the values of --accept-data-loss.
    """

    def __init__(self, request: Request, given_up: Sequence[str] = ()) -> None:
        contents, env = request.own_contents(), request.env
        self._given_up = tuple(given_up)
        self._request, self._contents, manifest = request, contents, contents.manifest
        self.cluster, self.backup = request.cluster(contents, contents.release), manifest.name
        if own_lineage(env) not in ("", manifest.lineage):
            raise RefusedError(
                f"backup {self.backup} is of another environment than the state folder; nothing was changed",
                next_step="leave out the name; or restore the state folder first, with --part state",
            )
        lost, seen = state_copy.admin_of(self.cluster), shared_files.base(env).revision
        self._is_behind = not seen or seen in contents.state.history[:-1]
        had_images = any(each.name == lost for each in self.cluster.with_role(registry.ROLE)) and manifest.of("images")
        self._loads = ["images"] if had_images else []
        later = "the other registry" if self.cluster.with_role(registry.ROLE)[1:] else "the agents that run them"
        self.action = f"replaces {lost}"
        self.effects = [
            *request.describe(manifest),
            request.about_topology(),
            request.about_state(contents.state) if self._is_behind else "keeps the state folder, which is not older",
            f"gives up the old {lost} with all its files, and sets up a new one",
            *(f"gives up the data of {name} there" for name in self._given_up),
            *([f"loads the images; later ones come from {later}"] if had_images else []),
        ]
        self.done, self.failed = f"restored {lost} from backup {self.backup}", f"{lost} is not restored"

    def phases(self) -> tuple[Phase, ...]:
        """Return those of `node replace`, with the load between them."""
        return self._replacement(self.cluster)[1]

    def check(self) -> None:
        """Refuse the folder of another environment."""
        state_folder.check(self.cluster)

    def run(self) -> Outcome:
        """Verify the backup, write what this computer lacks, and run the phases."""
        request, contents = self._request, self._contents
        request.source.verify(contents.manifest, self._loads)
        if self._is_behind:
            write_state(request, contents)
        request.written(contents, contents.release)
        cluster = config.load(str(request.path))
        cluster = new_hosts.record(cluster, request.report, replaced=[state_copy.admin_of(cluster)])
        context, phases = self._replacement(cluster)
        restored_folder.give(request.env, request.given(context.cluster))
        outcome = start.run(context, phases, request.report)
        if not outcome.errors:
            with closing(Context(context.plan, request.report.progress)) as after:
                still_lost = [name for name in self._given_up if not (name == registry.ROLE and self._loads)]
                self.lacks = [*from_hosts.complete(after), *last_copies.afterwards(after, still_lost)]
        return outcome

    def _replacement(self, cluster: Cluster) -> tuple[Operation, tuple[Phase, ...]]:
        nodes, lost = (state_copy.admin_of(cluster),), [*self._given_up, *([registry.ROLE] if self._loads else [])]
        context = Operation(start.order(cluster, "replace", nodes, lost=lost), self._request.report.progress)
        return context, plans.admin(context.plan, start.remaining(context), self.backup, self._loads)


class Loaded(Proposal):
    """Images or log indices, which the admin node adds to the running service."""

    def __init__(self, made: Plan, name: str, part: str, report: Report) -> None:
        role = plans.PARTS[part][0]
        if missing := [each for each in (backup.ROLE, role) if not made.cluster.with_role(each)]:
            what = "destination for backups" if missing[0] == backup.ROLE else f"node with the role {role}"
            raise UsageError(f"{made.env} has no {what}", next_step=f"read {paths.doc('operate/backup.md#restore')}")
        self._plan, self._part, self._report = made, part, report
        self.cluster, self.backup = made.cluster, _with_part(made, report, name, part)
        self.action, self.effects = f"restores {part}", [f"backup {self.backup}", self.phases()[0].summary]
        self.done = f"restored the {part} of backup {self.backup}"
        self.failed = f"not {self.done}"

    def phases(self) -> tuple[Phase, ...]:
        """Return the load."""
        return plans.part(self._plan, self.backup, self._part)

    def run(self) -> Outcome:
        """Run the phases, and take the images that are still missing from the agents."""
        outcome = run_operation(Context(self._plan, self._report.progress), self.phases(), self._report)
        if self._part == "images" and not outcome.errors:
            with closing(Context(self._plan, self._report.progress)) as after:
                self.lacks = from_hosts.complete(after)
        return outcome


class Roles(Proposal):
    """The data of the site's roles. `only`: ROLE or ROLE/NODE; without any, all of it."""

    def __init__(self, made: Plan, name: str, only: Sequence[str], report: Report) -> None:
        if not made.cluster.with_role(backup.ROLE):
            step = f"read {paths.doc('operate/backup.md#restore')}"
            raise UsageError(f"{made.env} has no destination for backups", next_step=step)
        wanted, name = roles.chosen(made.cluster, only), _with_part(made, report, name, roles.PART)
        report.line("checking the backup")
        with closing(Context(made, report.progress)) as context:
            manifest = from_json(service.call(context, "verify", name, roles.PART))
        streams = [each for each in manifest.of(roles.PART) if roles.place_of(each.key) in wanted]
        self._places = list(dict.fromkeys(roles.place_of(each.key) for each in streams))
        if not self._places:
            what = f"backup {name} has no data of {', '.join(wanted) or 'your roles'}; nothing was changed"
            raise BackupError(what, next_step="bootstrap backup --list")
        self._plan, self._report, self.cluster, self.backup = made, report, made.cluster, name
        self.lacks = [f"backup {name} has no data of {each}" for each in wanted if each not in self._places]
        self.lacks += [
            f"the backup lacks {gap}"
            for gap in manifest.missing
            if gap.part == roles.PART and roles.place_of(gap.key) in self._places
        ]
        self.action = "replaces the data of your own roles"
        self.effects = [
            *(f"{each.key} returns to backup {each.backup}" for each in streams),
            *self.lacks,
            "The services of these roles stop meanwhile on these nodes. Their present files are set aside.",
        ]
        self.done = f"restored the data of {', '.join(self._places)} from backup {name}"
        self.failed = f"not {self.done}"

    def phases(self) -> tuple[Phase, ...]:
        """Return the load."""
        return plans.of_roles(self.backup, self._places)

    def run(self) -> Outcome:
        """Run the phase, and show where the former files are."""
        outcome = run_operation(Context(self._plan, self._report.progress), self.phases(), self._report)
        for line in (note for phase in outcome.phases for note in phase.result.notes):
            self._report.line(line)
        return outcome


def differing_topology(request: Request, contents: Contents) -> tuple[dict[str, bytes], dict[str, bytes]]:
    """Return the backup's files that differ from the operator's, and those that they would replace."""
    there = {name: request.place(name).read_bytes() for name in contents.topology if request.place(name).is_file()}
    new = {name: text for name, text in contents.topology.items() if there.get(name) != text}
    return new, {name: there[name] for name in new if name in there}


def write_state(request: Request, contents: Contents) -> None:
    """Give the state folder the backup's files. No node changes."""
    env, cluster = request.env, request.written(contents, contents.release)
    given = request.given(cluster)  # first: these files may be in the folder
    with exclusive(paths.state_dir(env)):
        state_folder.claim(cluster)
        release_record.keep(env, contents.release)
        state_copy.learn_hosts(env, contents.state)
        if cluster.driver == "docker":
            DockerDriver(parts.created(cluster)).admit(contents.state.files[shared_files.CA])
        if aside := restored_folder.write(env, contents.state):
            request.report.warning(f"the state folder's former files are in {aside}")
        restored_folder.give(env, given)
        with closing(Context(plan.make(cluster), request.report.progress)) as context:
            context.hosts.write_ssh_config()


def _with_part(made: Plan, report: Report, name: str, part: str) -> str:
    """Return the name of the chosen backup. Raise BackupError if it lacks the part."""
    with closing(Context(made, report.progress)) as context:
        every = [from_json(each) for each in service.call(context, "list")["backups"]]
    own = [each.name for each in every if each.kind == PLATFORM and each.lineage == own_lineage(made.env)]
    wanted = max(own, default="") if name == LATEST else name
    if not any(each.name == wanted and each.of(part) for each in every):
        what = "the newest backup" if name == LATEST else f"backup {name!r}"
        raise BackupError(f"{what} does not exist, or has no {part}", next_step="bootstrap backup --list")
    return wanted
