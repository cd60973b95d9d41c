troupe_test(NAME actors_join_test PCH actor
  SOURCES answering_test.cpp beacon_test.cpp http_test.cpp members_test.cpp nodes_test.cpp registry_test.cpp renewal_test.cpp shards_test.cpp standing_test.cpp store_test.cpp
          tokens_test.cpp
  APART encryption_test.cpp
  LINKS actors_join actors_shards actors_apiserver actors_informer actors_watch_cache tests_support
  LABELS actor)
