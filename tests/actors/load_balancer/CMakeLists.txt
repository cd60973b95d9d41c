troupe_test(NAME actors_load_balancer_test PCH actor
  SOURCES load_balancer_test.cpp
  LINKS actors_apiserver actors_informer actors_load_balancer actors_watch_cache tests_support
  LABELS actor)
