troupe_test(NAME actors_cloud_test PCH actor
  SOURCES controller_test.cpp
  LINKS actors_apiserver actors_cloud actors_informer actors_watch_cache tests_support
  LABELS actor)
