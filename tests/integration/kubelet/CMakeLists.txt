troupe_test(integration_kubelet_test ACTORS
  EXTRA tests/actors/kubelet/fake_cluster.cpp tests/integration/runtime/local_registry.cpp tests/integration/runtime/machine_fixture.cpp
  LINKS actors LABELS integration)
