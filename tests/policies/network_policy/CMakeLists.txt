troupe_test(NAME policies_network_policy_test
  SOURCES address_sets_test.cpp peer_test.cpp planner_test.cpp policy_test.cpp
  LINKS policies_network_policy fmt::fmt LABELS unit)
