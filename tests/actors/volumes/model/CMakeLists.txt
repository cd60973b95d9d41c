troupe_test(actors_backup_model_test ACTORS LINKS actors LABELS actor)
