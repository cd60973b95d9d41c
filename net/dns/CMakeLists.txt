find_library(MNL_LIBRARY mnl REQUIRED)
troupe_library(NAME net_dns
  SOURCES cache.cpp client_budget.cpp exchange.cpp forwarder.cpp loopback_address.cpp message.cpp name.cpp server.cpp
  LINKS fmt::fmt net_asio PRIVATE_LINKS ${MNL_LIBRARY})
