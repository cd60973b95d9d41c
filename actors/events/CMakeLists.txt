troupe_library(NAME actors_events PCH glue
  SOURCES node_conditions.cpp recorder.cpp
  LINKS actors_api_client actors_directory policies_node
  PRIVATE_LINKS actors_informer)
