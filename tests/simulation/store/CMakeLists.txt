troupe_test(simulation_store_test ACTORS LINKS actors LABELS actor)
troupe_nightly_test(simulation_store simulation_store_test FILTER store_simulation.keeps*
  ENVIRONMENT TROUPE_SEEDS=2000 TIMEOUT 7200)
