troupe_test(net_spdy_test EXTRA tests/net/http/loopback.cpp LINKS net ZLIB::ZLIB)
