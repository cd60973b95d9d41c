troupe_library(NAME tools_kubectl_describe PCH glue
  SOURCES *
  LINKS tools_kubectl_client
  PRIVATE_LINKS policies_printing)
