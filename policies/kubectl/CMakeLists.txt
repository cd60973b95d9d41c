troupe_library(NAME policies_kubectl
  SOURCES *
  LINKS policies_api policies_patch fmt::fmt
  PRIVATE_LINKS policies_documents policies_schema PkgConfig::YAML)
