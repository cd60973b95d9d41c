troupe_test(net_registry_test EXTRA tests/net/http/loopback.cpp LINKS net_adapters net support_registry)
