troupe_library(NAME actors_load_balancer PCH glue
  SOURCES *
  LINKS actors_api_client actors_base actors_cloud actors_directory actors_events actors_informer net_lan
        policies_cluster policies_load_balancer
  PRIVATE_LINKS policies_ingress)
