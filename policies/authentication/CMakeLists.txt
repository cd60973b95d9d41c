troupe_library(NAME policies_authentication
  SOURCES *
  LINKS policies_admission policies_api policies_authorization policies_cel policies_routing
  PRIVATE_LINKS policies_documents policies_validation fmt::fmt)
