troupe_test(storage_log_test LINKS storage)
