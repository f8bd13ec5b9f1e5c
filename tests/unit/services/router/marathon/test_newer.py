"""Test what an edge keeps of its last view after a restore."""

from services.router.marathon.newer import kept


def document(version, *tasks, **more):
    return {"version": version, "tasks": [{"id": task} for task in tasks], **more}


def test_an_application_that_the_backup_lacks_keeps_the_tasks_that_still_run():
    before = {"/new": document("2", "runs", "ended", deployments=[{"id": "x"}]), "/gone": document("2", "other")}
    assert kept(before, {}, {"runs"}) == {"/new": document("2", "runs", deployments=[])}


def test_newer_tasks_keep_their_labels_until_the_next_deployment():
    before = {"/a": document("2", "newer", labels={"host": "2"}, healthChecks=[{}])}
    restored = kept(before, {"/a": document("1", "newer", "old", labels={"host": "1"}, env={"A": "1"})}, {"newer"})
    assert restored == {"/a": document("2", "newer", "old", labels={"host": "2"})}
    deployed = {"/a": document("3", "newer", labels={"host": "3"})}
    assert kept(restored, deployed, {"newer"}) == deployed
