troupe_test(net_nftables_test LINKS net)
