troupe_test(net_dns_test LINKS net)
