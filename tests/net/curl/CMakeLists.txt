troupe_test(net_curl_test EXTRA tests/net/http/loopback.cpp LINKS net)
