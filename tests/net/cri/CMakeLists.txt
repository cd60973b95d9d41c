troupe_test(net_cri_test LINKS net_grpc)
