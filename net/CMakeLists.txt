# Bytes on wires and the kernel's network interfaces; no cluster logic.
include(Grpc)
foreach(dir asio certificates tls link discovery http curl rpc websocket spdy streams dns etcd cri csi logind nftables process owned devices netlink lan cni registry policy_table haproxy)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${dir}/CMakeLists.txt)
    add_subdirectory(${dir})
  endif()
endforeach()
