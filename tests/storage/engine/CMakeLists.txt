troupe_test(NAME storage_engine_test
  SOURCES batch_test.cpp checksum_test.cpp directory_test.cpp disk_reserve_test.cpp engine_test.cpp error_test.cpp memory_engine_test.cpp
          rocksdb_engine_test.cpp wal_check_test.cpp
  LINKS storage_engine)
