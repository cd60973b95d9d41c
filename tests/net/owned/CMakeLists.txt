troupe_test(net_owned_test LINKS net)
