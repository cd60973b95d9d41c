troupe_test(storage_backup_test LINKS storage)
