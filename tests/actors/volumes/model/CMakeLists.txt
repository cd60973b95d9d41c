troupe_test(actors_backup_model_test ACTORS EXTRA tests/policies/controller_manager/world.cpp
  LINKS injected_bugs actors LABELS actor)
