troupe_test(storage_engine_test LINKS storage)
