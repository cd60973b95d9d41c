troupe_test(actors_etcd_test ACTORS LINKS actors LABELS actor)
