troupe_test(NAME actors_network_policy_test PCH actor SOURCES enforcer_test.cpp
  LINKS actors_network_policy tests_support LABELS actor)
