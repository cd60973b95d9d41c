troupe_library(NAME policies_admission_policy
  SOURCES *
  LINKS policies_api policies_authorization policies_cel policies_schema policies_webhooks
  PRIVATE_LINKS policies_managed_fields policies_patch policies_validation fmt::fmt)
