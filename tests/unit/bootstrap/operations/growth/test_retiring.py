"""The former node of a role keeps its data, and the run says how much."""

import subprocess
from types import SimpleNamespace

from samples.more_topologies import one_host

from bootstrap.operations.growth import retiring
from bootstrap.topology import config, plan


def test_folders_that_stay_are_named_with_size_and_command(tmp_path):
    def run(_node, script, **_):
        return SimpleNamespace(
            out=subprocess.run(["sh", "-c", script], capture_output=True, text=True, check=False).stdout
        )

    images = tmp_path / "images"
    made = plan.make(config.load(one_host(tmp_path, settings={"utopia-registry": {"data_dir": str(images)}})))
    context = SimpleNamespace(plan=made, cluster=made.cluster, hosts=SimpleNamespace(run=run))
    assert retiring._left_behind(context, "old", ["registry", "console"]) == []
    images.mkdir()
    (images / "layer").write_bytes(b"x" * (3 << 20))
    assert retiring._left_behind(context, "old", ["registry", "console"]) == [
        f"old still has 3.0 MiB of a former role in {images}; to delete it: bootstrap ssh old -- sudo rm -r {images}"
    ]
