troupe_library(NAME policies_network_policy
  SOURCES address_sets.cpp peer.cpp planner.cpp policy.cpp
  LINKS policies_api policies_services
  PRIVATE_LINKS policies_validation)
