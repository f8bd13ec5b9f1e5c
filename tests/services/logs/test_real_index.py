"""Requests in a real Elasticsearch: in an index of release 0.5.0, in one of today, and in one with `save_space`."""

from __future__ import annotations

import json
from contextlib import closing

import pytest
from access_lab import AccessLog
from harness import salt_module
from labs import older_release
from real_servers.secured_log_index import SecuredLogIndex
from real_servers.small_log_index import template
from shipper_lab import Index

from services.console.explain.symptoms import answers

pytestmark = [pytest.mark.services, pytest.mark.nightly]
OLD, NEW, SMALL = (f"applogs-2026-01-0{day}" for day in (1, 2, 3))
BY_STATUS = {"size": 0, "aggs": {"found": {"terms": {"field": "json.st"}}}}


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    """Yield the index. Today's sender has sent all lines, and the receiver of 0.5.0 has left them on disk."""
    folder, made = tmp_path_factory.mktemp("logs"), SecuredLogIndex()
    older_release.unpack("0.5.0", folder, "salt/elasticsearch", "salt/access-log")
    templates = ({"component": folder / "salt/elasticsearch"}, {}, {"save_space": True})
    try:
        made.start()
        with closing(AccessLog(folder, Index())) as access:
            access.start_sender(index=made.for_sender)
            access.programs = folder / "salt/access-log/files"
            access.start_receiver()
            for number, settings in enumerate(templates, 1):
                made.install_template(**settings)
                access.day = f"2026-01-0{number + 1}"
                access.request("/shop", 200, "/cart/18?page=2", method="GET", client="192.0.2.7")
                access.request("/shop", 503, "/zoë", method="POST", client="192.0.2.8")
                access.settle(2 * number)
        made.ask("POST", "/applogs-*/_refresh")
        yield made
    finally:
        made.stop()


@pytest.mark.parametrize(
    "query",
    [
        {"term": {"json.uri": "/cart/18?page=2"}},
        {"term": {"json": "192.0.2.7"}},
        {"prefix": {"json.uri": "/cart/"}},
        {"range": {"json.st": {"gte": "200", "lt": "300"}}},
        {
            "bool": {
                "filter": [
                    {"exists": {"field": "json.client"}},
                    {"exists": {"field": "json"}},
                    {"match": {"message": "get"}},
                ]
            }
        },
        {"match_phrase": {"message": "cart 18"}},
        {"wildcard": {"message": "*art*"}},
        {"query_string": {"query": "stream:access AND json.st:200"}},
    ],
    ids=lambda query: next(iter(query)),
)
def test_a_search_finds_the_same_in_each_index(server, query):
    hits = server.ask("POST", "/applogs-*/_search", {"query": query, "sort": ["@timestamp"]})["hits"]["hits"]
    assert [hit["_index"] for hit in hits] == [OLD, NEW, SMALL]
    first, *others = ({**hit["_source"], "@timestamp": ""} for hit in hits)
    assert others == [first, first]
    assert first["json"] == json.loads(first["message"])


def test_the_console_counts_across_all_indices(server):
    found = answers.parse(server.ask("POST", "/applogs-*/_search", answers.query("/shop", 0)))
    assert (found.total, found.failed, found.forms, [each.path for each in found.samples]) == (6, 3, 3, ["/zoë"] * 3)


def test_only_the_setting_costs_grouping_and_sorting_by_json(server):
    buckets = server.ask("POST", f"/{OLD},{NEW}/_search", BY_STATUS)["aggregations"]["found"]["buckets"]
    assert {each["key"]: each["doc_count"] for each in buckets} == {"200": 2, "503": 2}
    hits = server.ask("POST", f"/{OLD},{NEW}/_search", {"sort": [{"json.st": "desc"}]})["hits"]["hits"]
    assert [hit["_source"]["json"]["st"] for hit in hits] == [503, 503, 200, 200]
    for search in (BY_STATUS, {"sort": ["json.st"]}):
        (failure,) = server.ask("POST", "/applogs-*/_search", search)["_shards"]["failures"]
        assert failure["index"] == SMALL


def test_only_new_indices_are_compressed(server):
    found = server.ask("GET", "/applogs-*/_settings/index.codec?flat_settings=true")
    assert found == {name: {"settings": {"index.codec": "best_compression"}} for name in (NEW, SMALL)}


def test_a_run_switches_the_setting_in_both_directions_and_a_second_run_changes_nothing(server, tmp_path):
    def rendered(*_, context):
        (tmp_path / "template.json").write_text(template(**context))
        return str(tmp_path / "template.json")

    state = salt_module.load(
        "_states/elasticsearch", salt={"elasticsearch.call": server.ask, "cp.get_template": rendered}
    )
    server.install_template()
    runs = [state.template("applogs", "", {"save_space": each}) for each in (False, True, True, False, False)]
    assert [bool(run["changes"]) for run in runs] == [False, True, False, True, False]
