troupe_test(NAME policies_cel_test ALONE
  SOURCES authorizer_functions_test.cpp cel_test.cpp checker_test.cpp conversion_functions_test.cpp cost_test.cpp diagnostics_test.cpp
    document_view_test.cpp equality_test.cpp estimate_test.cpp evaluator_test.cpp examples.cpp
    format_functions_test.cpp formats_test.cpp lexer_test.cpp list_functions_test.cpp literals_test.cpp
    macros_test.cpp mutation_test.cpp network_address_test.cpp network_functions_test.cpp
    operator_functions_test.cpp optional_functions_test.cpp parser_test.cpp pattern_test.cpp
    quantity_functions_test.cpp semver_functions_test.cpp string_format_test.cpp string_functions_test.cpp
    text_test.cpp time_functions_test.cpp time_text_test.cpp type_test.cpp unifier_test.cpp value_test.cpp
  LINKS policies_cel LABELS unit)
add_test(NAME policies_cel_nightly COMMAND policies_cel_test --gtest_filter=cel_mutation.*)
set_tests_properties(policies_cel_nightly PROPERTIES LABELS nightly TIMEOUT 3600 ENVIRONMENT "TROUPE_SEEDS=500000")
