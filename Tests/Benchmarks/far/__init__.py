"""The benchmarks of scripts/bench-far."""
