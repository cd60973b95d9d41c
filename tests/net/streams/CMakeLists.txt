troupe_test(net_streams_test EXTRA tests/net/http/loopback.cpp LINKS net)
