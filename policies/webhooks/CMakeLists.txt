troupe_library(NAME policies_webhooks
  SOURCES *
  LINKS policies_admission policies_api policies_cel policies_routing policies_schema
  PRIVATE_LINKS policies_patch policies_validation fmt::fmt)
