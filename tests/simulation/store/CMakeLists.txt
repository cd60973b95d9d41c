troupe_test(simulation_store_test ACTORS LINKS actors LABELS actor)
# The same with more seeds than anyone waits for.
add_test(NAME simulation_store_nightly COMMAND simulation_store_test --gtest_filter=store_simulation.keeps*)
set_tests_properties(simulation_store_nightly PROPERTIES LABELS nightly TIMEOUT 7200 ENVIRONMENT "TROUPE_SEEDS=2000")
