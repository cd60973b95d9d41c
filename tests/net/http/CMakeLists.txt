troupe_test(net_http_test LINKS net)
