"""Clusters of real processes under load and faults, and checks of their answers. docs/internals/soak.md has the overview."""
