troupe_library(NAME actors_scheduler PCH actor
  SOURCES behavior.cpp bind.cpp claims.cpp devices.cpp observe.cpp refuse.cpp
  LINKS actors_api_client actors_directory actors_events actors_informer actors_metrics policies_scheduling policies_volumes)
