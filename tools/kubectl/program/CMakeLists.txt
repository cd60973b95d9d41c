troupe_library(NAME tools_kubectl_program PCH glue
  SOURCES *
  PRIVATE_LINKS tools_import tools_inspect tools_kubectl tools_troupe)
