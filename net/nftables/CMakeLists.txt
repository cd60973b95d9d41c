find_library(NETFILTER_CONNTRACK_LIBRARY netfilter_conntrack REQUIRED)
troupe_library(NAME net_nftables
  SOURCES affinity.cpp bridge_filter.cpp client.cpp cut.cpp filter.cpp filter_legacy.cpp filter_listing.cpp filter_words.cpp
          firewall.cpp generation.cpp masquerade.cpp purge.cpp ruleset.cpp script.cpp
  APART conntrack.cpp
  LINKS fmt::fmt net_process PRIVATE_LINKS ${NETFILTER_CONNTRACK_LIBRARY})
