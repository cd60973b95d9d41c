troupe_library(NAME net_haproxy
  SOURCES configuration.cpp daemon.cpp frontends.cpp servers.cpp
  LINKS policies_http_routes
  PRIVATE_LINKS fmt::fmt net_certificates net_owned net_process)
