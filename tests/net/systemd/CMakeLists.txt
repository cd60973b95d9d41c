troupe_test(net_systemd_test LINKS net PkgConfig::SYSTEMD)
