troupe_test(NAME actors_etcd_test ALONE PCH actor
  SOURCES entrance_test.cpp fragments_test.cpp worker_test.cpp gateway_test.cpp pool_test.cpp keyspace_test.cpp members_test.cpp
          quota_test.cpp ranges_test.cpp requests_test.cpp status_test.cpp watches_test.cpp
  LINKS actors_directory actors_etcd actors_store policies_cluster storage_backup
  LABELS actor)
