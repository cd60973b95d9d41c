troupe_test(policies_cel_test LINKS policies)
add_test(NAME policies_cel_nightly COMMAND policies_cel_test --gtest_filter=cel_mutation.*)
set_tests_properties(policies_cel_nightly PROPERTIES LABELS nightly TIMEOUT 3600 ENVIRONMENT "TROUPE_SEEDS=500000")
