"""The parts of bench_traefik.py."""
