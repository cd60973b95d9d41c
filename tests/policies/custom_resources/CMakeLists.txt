troupe_test(NAME policies_custom_resources_test
  SOURCES constraints_test.cpp custom_version_test.cpp declared_rules_test.cpp definition_rules_test.cpp field_types_test.cpp
          printer_columns_test.cpp pruning_test.cpp published_test.cpp rule_check_test.cpp rule_compiler_test.cpp
          structural_test.cpp structure_rules_test.cpp version_conversion_test.cpp
  LINKS policies_custom_resources policies_managed_fields tests_definitions)
add_library(tests_definitions INTERFACE)
_troupe_include_root(tests_definitions INTERFACE)
target_link_libraries(tests_definitions INTERFACE policies_custom_resources)
