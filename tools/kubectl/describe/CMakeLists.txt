troupe_library(NAME tools_kubectl_describe PCH pure
  SOURCES *
  LINKS tools_kubectl_client
  PRIVATE_LINKS policies_printing)
