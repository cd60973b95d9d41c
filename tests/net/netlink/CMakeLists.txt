troupe_test(net_netlink_test LINKS net)
