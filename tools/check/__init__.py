"""The runner of tests/checks.toml. docs/internals/testing.md explains the table and its tiers."""
