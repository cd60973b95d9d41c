troupe_grpc(net_cri runtime.proto)

# Only client.cpp sees the headers of gRPC, which are heavy.
troupe_library(NAME net_cri PCH none APART client.cpp LINKS net_cri_rpc PRIVATE_LINKS net_asio net_cri_stubs)
