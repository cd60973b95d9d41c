troupe_test(storage_restic_test LINKS restic)
