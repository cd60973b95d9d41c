troupe_library(NAME tools_kubectl_client PCH glue
  SOURCES *
  LINKS net_http net_owned net_process policies_kubectl)
