troupe_test(net_asio_test LINKS net)
