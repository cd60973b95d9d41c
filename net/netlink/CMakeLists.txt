find_library(MNL_LIBRARY mnl REQUIRED)
troupe_library(NAME net_netlink
  SOURCES address.cpp leased_address.cpp link.cpp monitor.cpp neighbour.cpp request.cpp route.cpp
  APART namespace.cpp
  LINKS fmt::fmt
  PRIVATE_LINKS net_asio net_owned ${MNL_LIBRARY} Threads::Threads)
