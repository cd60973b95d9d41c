troupe_library(NAME policies_gateway
  SOURCES *
  LINKS policies_api policies_controllers policies_http_routes policies_ingress
  PRIVATE_LINKS fmt::fmt)
