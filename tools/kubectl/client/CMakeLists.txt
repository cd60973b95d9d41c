troupe_library(NAME tools_kubectl_client PCH pure
  SOURCES *
  LINKS net_http net_process policies_kubectl)
