"""The parts of bench_applications.py and bench_endurance.py."""
