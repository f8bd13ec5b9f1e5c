"""`bootstrap vagrant`: print the data that the Vagrantfile needs."""

from __future__ import annotations

import argparse

from bootstrap.base.errors import ExitStatus, UsageError
from bootstrap.base.report import Report

HELP = "Print what the Vagrantfile reads"


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the options. Without --prepare, the command creates only the environment's SSH key."""
    parser.add_argument(
        "--prepare", action="store_true", help="create the machine image or the box, and the network first"
    )


def run(args: argparse.Namespace, report: Report) -> ExitStatus:
    """Run for the Vagrantfile. People use `vagrant up`."""
    from bootstrap.base import paths
    from bootstrap.drivers import emulation, vagrant
    from bootstrap.state import state_folder
    from bootstrap.topology import config, parts

    cluster = config.load(args.env)
    if cluster.driver != "vagrant":
        raise UsageError(
            f"environment '{cluster.env}' has driver {cluster.driver}",
            where=str(cluster.path),
            next_step="vagrant reads environments with `driver: {name: vagrant}`, as pillar/env/vagrant is one",
        )
    created = parts.created(cluster)
    if args.prepare:
        from bootstrap.phases.execute import exclusive  # slow, and every command of Vagrant waits for the other case

        vagrant.refuse_other_dotfile(created)
        if slow := emulation.warning(created):
            report.warning(slow)
        with exclusive(paths.state_dir(cluster.env)):
            state_folder.claim(cluster)
            document = vagrant.get(created).prepare(lambda node, text: report.progress("machines", text, node=node))
    else:
        document = vagrant.inputs(created)
    if report.as_json:
        report.json(document)
    rows = [(machine["name"], machine["address"], machine["container"]) for machine in document["machines"]]
    report.table(["machine", "address", "container"], rows)
    report.line(f"provider {document['provider']}, image {document['image']}, key {document['key']}")
    return ExitStatus.OK
