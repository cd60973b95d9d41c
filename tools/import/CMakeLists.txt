troupe_library(NAME tools_import PCH glue
  SOURCES *
  LINKS tools_kubectl)
