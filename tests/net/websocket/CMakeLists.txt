troupe_test(net_websocket_test EXTRA tests/net/http/loopback.cpp LINKS net)
