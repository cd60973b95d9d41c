troupe_test(net_rpc_test EXTRA tests/net/http/loopback.cpp LINKS net)
