troupe_library(NAME actors_proxy PCH glue
  SOURCES health_ports.cpp kernel.cpp proxy.cpp purge.cpp state.cpp
  LINKS actors_base actors_directory actors_events actors_informer net_nftables policies_services
  PRIVATE_LINKS actors_api_client net_dns net_http)
