"""The users of our services."""

from bootstrap.base import paths


def test_no_home_moves_with_a_data_folder(render, minions):
    """usermod refuses a user with processes, so every later run would fail."""

    def users(minion):
        chunks = render(paths.SALT, {"a": minion})["a"]["chunks"]
        return {each["name"]: {"home": each["home"]} for each in chunks if each["state"] == "user" and "home" in each}

    minion = minions("local")["local/control-1"]
    before = users(minion)
    for name in ("zookeeper", "elasticsearch"):
        assert before[name] == {"home": f"/var/lib/{name}"}
        minion["pillar"]["settings"][name]["data_dir"] = f"/disk/{name}"
    assert users(minion | {"users": before}) == before
