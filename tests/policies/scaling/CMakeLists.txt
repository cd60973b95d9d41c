# Integration, because CPU times and the memory cap need the release build without sanitizers.
troupe_test(NAME policies_scaling_test ALONE SOURCES growth.cpp multiplication_test.cpp scaling_test.cpp stages.cpp
  LINKS net_haproxy policies_controllers policies_custom_resources policies_gateway policies_ingress
    policies_network_policy policies_node policies_patch policies_pipeline policies_printing policies_scheduling
    policies_services tests_definitions tests_gateway_world
  LABELS integration)
add_test(NAME policies_scaling_nightly COMMAND policies_scaling_test)
set_tests_properties(policies_scaling_nightly PROPERTIES LABELS nightly TIMEOUT 14400 ENVIRONMENT "TROUPE_LISTS=.")
