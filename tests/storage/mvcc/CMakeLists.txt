troupe_test(storage_mvcc_test LINKS storage)
