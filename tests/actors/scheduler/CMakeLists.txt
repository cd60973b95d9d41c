troupe_test(NAME actors_scheduler_test PCH actor
  SOURCES behavior_test.cpp bind_test.cpp claims_test.cpp devices_test.cpp observe_test.cpp refuse_test.cpp
  LINKS actors_scheduler actors_apiserver tests_support
  LABELS actor)
