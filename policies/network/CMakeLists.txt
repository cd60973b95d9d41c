troupe_library(NAME policies_network
  SOURCES cluster_cidrs.cpp layout.cpp nodes.cpp overlay.cpp steps.cpp subnet.cpp
  LINKS policies_api policies_services)
