troupe_library(NAME tools_import PCH pure
  SOURCES *
  LINKS tools_kubectl)
