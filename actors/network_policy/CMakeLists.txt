troupe_library(NAME actors_network_policy PCH glue
  SOURCES enforcer.cpp kernel.cpp
  LINKS actors_base actors_directory actors_events actors_informer net_policy_table policies_network_policy
  PRIVATE_LINKS net_cni net_nftables)
