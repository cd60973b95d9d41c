troupe_test(actors_disclosure_test ACTORS LINKS injected_bugs actors LABELS actor)
