troupe_test(net_process_test LINKS net)
