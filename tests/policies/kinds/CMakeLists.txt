troupe_test(NAME policies_kinds_test SOURCES admission_policy_test.cpp admission_rules_test.cpp api_service_test.cpp custom_resource_definition_test.cpp webhook_configuration_test.cpp
          host_rules_test.cpp ip_address_test.cpp kind_test.cpp service_cidr_test.cpp
  LINKS tests_kinds tests_rules)
# The rules of kinds by name, for the tests of single kinds.
add_library(tests_kinds INTERFACE)
_troupe_include_root(tests_kinds INTERFACE)
target_link_libraries(tests_kinds INTERFACE policies_kinds)
