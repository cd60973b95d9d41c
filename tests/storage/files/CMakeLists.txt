troupe_test(storage_files_test LINKS files)
