troupe_test(net_s3_test EXTRA tests/net/http/loopback.cpp LINKS net_adapters net)
