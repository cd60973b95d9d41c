troupe_test(NAME policies_gateway_test SOURCES entrance_test.cpp listeners_test.cpp reconciliation_test.cpp
  resolver_test.cpp resources_test.cpp route_rule_test.cpp served_gateway_test.cpp LINKS policies_gateway LABELS unit)
