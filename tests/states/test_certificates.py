"""What an edge gets for the company's certificates and for ACME."""

from __future__ import annotations

import json

from labs import backup_lab
from samples.company_ca import ROOT

from bootstrap.base import paths
from services.router import settings

CONFIG = "/etc/utopia-router/config.json"


def test_the_router_gets_every_file_that_its_settings_name_and_lego_only_with_acme(render, minions, tmp_path):
    def edge(name, **given):
        made = backup_lab.write(tmp_path, name, 81, change=lambda d: d["settings"].update({"utopia-router": given}))
        return minions(made.spec)[f"{name}/agent-1"]

    acme = {"server": "https://ca.example/directory", "ca": ROOT.leaf, "key_id": "customer"}
    answers = render(paths.SALT, {"plain": edge("plain"), "used": edge("used", certificates=["company"], acme=acme)})
    assert [answer["errors"] for answer in answers.values() if answer["errors"]] == []
    plain, used = (settings.parse(json.loads(answers[name]["files"][CONFIG])) for name in ("plain", "used"))
    assert plain.acme is None
    assert ["lego" in json.dumps(answers[name]["chunks"]) for name in ("plain", "used")] == [False, True]
    written = {chunk["name"]: chunk.get("mode") for chunk in answers["used"]["chunks"]}
    named = (used.acme.ca_file, used.acme.hmac_file, f"{used.topology_certificates_dir}/company.pem")
    assert [written[file] for file in named] == ["0600"] * 3
