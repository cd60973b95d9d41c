troupe_library(NAME policies_flow_control
  SOURCES *
  LINKS policies_api policies_authorization)
