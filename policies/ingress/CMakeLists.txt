troupe_library(NAME policies_ingress
  SOURCES access_annotations.cpp served.cpp service_lookup.cpp status_addresses.cpp translation.cpp
  LINKS policies_api policies_http_routes
  PRIVATE_LINKS fmt::fmt)
