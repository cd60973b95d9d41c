troupe_library(NAME policies_routing
  SOURCES destination.cpp negotiation.cpp proxy_links.cpp proxy_target.cpp request_path.cpp watch_frame.cpp
  LINKS policies_api
  PRIVATE_LINKS policies_schema)
