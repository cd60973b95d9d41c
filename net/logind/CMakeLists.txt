troupe_library(NAME net_logind SOURCES shutdown_delay.cpp PRIVATE_LINKS net_asio fmt::fmt PkgConfig::SYSTEMD)
