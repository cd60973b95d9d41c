troupe_library(NAME policies_node
  SOURCES *
  LINKS policies_api policies_metrics policies_oci policies_volumes
  PRIVATE_LINKS policies_scheduling policies_schema policies_validation)
