"""The parts of bench_nomad.py."""
