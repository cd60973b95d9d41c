troupe_test(net_csi_test LINKS net_grpc support_csi)
