troupe_test(net_lan_test LINKS net)
