troupe_test(net_cni_test LINKS net_adapters)
