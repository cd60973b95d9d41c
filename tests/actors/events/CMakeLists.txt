troupe_test(NAME actors_events_test PCH actor
  SOURCES node_conditions_test.cpp recorder_test.cpp
  LINKS actors_events actors_apiserver actors_informer tests_support
  LABELS actor)
