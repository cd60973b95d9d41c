troupe_test(NAME policies_flow_control_test
  SOURCES classifier_test.cpp default_flows_test.cpp dispatcher_test.cpp
  LINKS policies_flow_control tests_kinds)
