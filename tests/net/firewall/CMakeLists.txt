troupe_test(net_firewall_test LINKS net)
