troupe_library(NAME net_policy_table
  SOURCES commands.cpp
  LINKS policies_network_policy
  PRIVATE_LINKS fmt::fmt)
