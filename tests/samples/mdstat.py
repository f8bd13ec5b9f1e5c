"""Texts of /proc/mdstat."""


def _text(*lines: str) -> str:
    return "Personalities : [raid1] [raid5]\nmd0 : " + "\n      ".join(lines) + "\n      \nunused devices: <none>\n"


_SIZE, _BOTH = "1000 blocks super 1.2", "active raid1 sdb1[1] sda1[0]"
_PROGRESS = "[=>...................]  {} =  8.5% (85/1000) finish=17.0min speed=25000K/sec"
WHOLE = (
    _text(_BOTH, f"{_SIZE} [2/2] [UU]", "bitmap: 0/1 pages [0KB], 65536KB chunk"),
    _text(_BOTH, f"{_SIZE} [2/2] [UU]", _PROGRESS.format("resync")),
    _text("active raid0 sdb1[1] sda1[0]", f"{_SIZE} 512k chunks"),
    _text("inactive sdb[1](S) sda[0](S)", "1000 blocks super external:imsm"),
)
# By what `status` reports.
ARRAYS = {
    "md0 has 1 of 2 disks": _text("active raid1 sda1[0]", f"{_SIZE} [2/1] [U_]"),
    "md0 has 2 of 3 disks": _text("active raid5 sdc1[2](F) sdb1[1] sda1[0]", f"{_SIZE} [3/2] [UU_]"),
    "md0 has a failed disk": _text(f"{_BOTH} sdc1[2](F)", f"{_SIZE} [2/2] [UU]"),
    "md0 has 1 of 2 disks (8.5% rebuilt)": _text(_BOTH, f"{_SIZE} [2/1] [U_]", _PROGRESS.format("recovery")),
    "md0 is inactive": _text("inactive sda1[0](S)", _SIZE),
}
