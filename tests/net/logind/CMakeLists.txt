troupe_test(net_logind_test LINKS net PkgConfig::SYSTEMD)
