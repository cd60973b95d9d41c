troupe_test(net_tls_test LINKS net)
