troupe_library(NAME actors_outbound PCH glue
  SOURCES *
  LINKS actors_base actors_directory actors_informer actors_kubelet_interface actors_streams net_curl net_http net_tls policies_routing)
