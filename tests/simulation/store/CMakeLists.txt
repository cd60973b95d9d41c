troupe_test(simulation_store_test ACTORS LINKS actors LABELS actor)
