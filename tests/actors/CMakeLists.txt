troupe_test(actors_test ACTORS DATA LINKS actors support_csi support_devices support_registry LABELS actor)
