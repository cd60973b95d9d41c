troupe_library(NAME policies_http_routes
  SOURCES routing_table.cpp
  LINKS policies_api policies_services)
