troupe_test(NAME actors_outbound_test PCH actor
  SOURCES outbound_test.cpp
  LINKS actors_informer actors_outbound tests_support
  LABELS actor)
