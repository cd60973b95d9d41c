troupe_library(NAME policies_ingress
  SOURCES served.cpp status_addresses.cpp translation.cpp
  LINKS policies_api policies_http_routes
  PRIVATE_LINKS fmt::fmt)
