troupe_library(NAME actors_inspector PCH glue
  SOURCES actions.cpp chaos.cpp history.cpp http.cpp inspector.cpp objects.cpp sample.cpp snapshots.cpp states.cpp traces.cpp window.cpp
  LINKS actors_apiserver actors_base actors_chaos actors_directory actors_events actors_link actors_informer actors_shards actors_store actors_watch_cache net_http net_link policies_cluster policies_inspection policies_metrics
  PRIVATE_LINKS policies_chaos)
