troupe_grpc(net_devices plugin.proto)
troupe_grpc(net_devices_dra dra.proto) # Its stubs are for drivers; the client calls by name.

# Only client.cpp sees the headers of gRPC, which are heavy.
troupe_library(NAME net_devices PCH none APART client.cpp door.cpp LINKS net_devices_rpc net_devices_dra_rpc net_rpc
  PRIVATE_LINKS net_asio net_devices_stubs net_process)
