"""Tests import `tests.lib`, so the checkout's root must be in PYTHONPATH. Meson and the Makefile put it there;
by hand, run `python3 -m tests.FOLDER.NAME` in the root."""
