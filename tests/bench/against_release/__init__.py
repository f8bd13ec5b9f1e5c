"""What the benchmarks against release 0.6.0 share."""
