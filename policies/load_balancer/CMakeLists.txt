troupe_library(NAME policies_load_balancer
  SOURCES *
  LINKS policies_api policies_cloud policies_services
  PRIVATE_LINKS policies_schema)
