troupe_library(NAME policies_cloud
  SOURCES *
  LINKS policies_api policies_services
  PRIVATE_LINKS policies_controllers policies_schema)
