troupe_test(NAME integration_crash_test PCH actor TIMEOUT 3600
  SOURCES crash_test.cpp test_host.cpp test_node.cpp
  LINKS actors_kubelet actors_runtime net_process
  LABELS integration)
