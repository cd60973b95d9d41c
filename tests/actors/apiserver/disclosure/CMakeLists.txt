troupe_test(actors_disclosure_test ACTORS LINKS injected_bugs actors LABELS actor)
# The same with more seeds than anyone waits for.
add_test(NAME actors_disclosure_nightly COMMAND actors_disclosure_test --gtest_filter=disclosure_test.*)
set_tests_properties(actors_disclosure_nightly PROPERTIES LABELS nightly TIMEOUT 7200 ENVIRONMENT "TROUPE_SEEDS=10000")
