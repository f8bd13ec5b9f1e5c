"""The commit of each release, oldest first."""

COMMITS = {
    "0.1.0": "f2932e1",
    "0.2.0": "3251f77c",
    "0.3.0": "112af7f2",
    "0.4.0": "b121b933",
    "0.5.0": "7176a3d3",
    "0.6.0": "a8a6cf80",
}
