troupe_test(net_etcd_test LINKS net_grpc)
