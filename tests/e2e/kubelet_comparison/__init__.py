"""Runs the same pods on two kubelets and compares the results, for kubelet_differential_test.py."""
