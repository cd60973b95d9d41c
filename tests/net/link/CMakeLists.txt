troupe_test(net_link_test LINKS net)
