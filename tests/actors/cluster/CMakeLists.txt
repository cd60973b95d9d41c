troupe_test(NAME actors_cluster_test PCH actor
  SOURCES access_defaults_test.cpp api_endpoints_test.cpp autoscaling_test.cpp node_test.cpp role_label_test.cpp membership_test.cpp rollout_test.cpp type_removal_test.cpp
  LINKS actors_cluster tests_support
  LABELS actor)
