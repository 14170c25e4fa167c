"""Clusters of real processes under load and faults, and checks of their answers. docs/soak.md has the overview."""
