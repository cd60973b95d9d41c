troupe_library(NAME net_lan
  SOURCES frames.cpp interfaces.cpp presence.cpp relay.cpp
  LINKS net_asio
  PRIVATE_LINKS net_netlink fmt::fmt spdlog::spdlog)
