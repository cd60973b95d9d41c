troupe_library(NAME policies_custom_resources
  SOURCES *
  LINKS policies_api policies_cel policies_printing policies_routing policies_schema policies_validation
  PRIVATE_LINKS policies_kubectl fmt::fmt)
