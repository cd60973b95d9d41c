# Integration, because CPU times and the memory cap need the release build without sanitizers.
troupe_test(policies_scaling_test LINKS net_adapters LABELS integration)
add_test(NAME policies_scaling_nightly COMMAND policies_scaling_test)
set_tests_properties(policies_scaling_nightly PROPERTIES LABELS nightly TIMEOUT 14400 ENVIRONMENT "TROUPE_LISTS=.")
