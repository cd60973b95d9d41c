troupe_test(net_discovery_test LINKS net)
