troupe_library(NAME actors_cloud PCH glue
  SOURCES *
  LINKS actors_api_client actors_base actors_directory actors_events actors_informer policies_cloud policies_queueing
  PRIVATE_LINKS net_http)
