"""Debian 13's network software on the host of a node. See neighbors_test.py."""
