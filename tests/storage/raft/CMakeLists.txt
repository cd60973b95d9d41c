troupe_test(storage_raft_test DATA LINKS storage)
