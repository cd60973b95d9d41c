troupe_test(actors_disclosure_test ACTORS LINKS injected_bugs actors LABELS actor)
troupe_nightly_test(actors_disclosure actors_disclosure_test FILTER disclosure_test.*
  ENVIRONMENT TROUPE_SEEDS=10000 TIMEOUT 7200)
