"""The cases of bench_commands.py, and the platform that they run on."""
