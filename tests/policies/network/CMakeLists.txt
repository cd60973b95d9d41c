troupe_test(NAME policies_network_test
  SOURCES cluster_cidrs_test.cpp layout_test.cpp overlay_test.cpp subnet_test.cpp
  APART nodes_test.cpp steps_test.cpp
  LINKS policies_network LABELS unit)
