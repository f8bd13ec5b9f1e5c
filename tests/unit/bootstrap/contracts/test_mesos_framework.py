"""Test how the tasks of the checks are put on offers. tests/services/mesos uses the framework with real Mesos."""

from bootstrap.contracts.mesos_framework import MesosFramework, command_task


def offer(name, agent, mem):
    resources = [{"name": k, "type": "SCALAR", "scalar": {"value": v}} for k, v in (("cpus", 1), ("mem", mem))]
    return {"id": {"value": name}, "hostname": agent, "agent_id": {"value": agent}, "resources": resources}


def test_one_round_of_offers_serves_all_agents_and_a_small_one_gets_its_tasks_in_turn(monkeypatch):
    framework, calls, complete = MesosFramework("unused"), [], []
    rounds = {
        "REVIVE": [offer("1", "full", 10), offer("2", "large", 999), offer("3", "small", 64), offer("4", "other", 999)],
        "ACCEPT 3": [offer("5", "small", 64)],
    }

    def master(message):
        offers = message.get(message["type"].lower(), {}).get("offer_ids", ())
        calls.append(" ".join([message["type"], *(each["value"] for each in offers)]))
        framework._event({"type": "OFFERS", "offers": {"offers": rounds.get(calls[-1], [])}}, "")

    monkeypatch.setattr(framework, "_try", master)
    tasks = {agent: [command_task("true")] * 2 for agent in ("full", "large", "small")}
    launched = framework.launch_all(tasks, 1, complete.append)
    assert {agent: len(set(ids)) for agent, ids in launched.items()} == {"full": 0, "large": 2, "small": 2}
    assert complete == ["large", "small"]
    assert calls == ["REVIVE", "ACCEPT 2", "ACCEPT 3", "DECLINE 1 4", "ACCEPT 5", "SUPPRESS"]
