troupe_library(NAME storage_engine
  SOURCES batch.cpp checksum.cpp directory.cpp disk_reserve.cpp engine.cpp error.cpp memory_engine.cpp rocksdb_engine.cpp wal_check.cpp
  LINKS fmt::fmt
  PRIVATE_LINKS troupe_rocksdb)
