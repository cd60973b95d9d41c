# One folder a component. Order matters only to readers: a folder may link those above it.
foreach(dir base directory metrics types supervisor streams store shards etcd watch_cache audit apiserver outbound backup informer events election controller cloud load_balancer scheduler runtime cri kubelet csi mounts devices kubelet_port proxy dns network network_policy ingress node_api link chaos inspector join cluster simulation)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${dir}/CMakeLists.txt)
    add_subdirectory(${dir})
  endif()
endforeach()

# The kubelet's interface alone, for the API server, which opens sessions and must not see the rest.
set(kubelet_root ${CMAKE_BINARY_DIR}/include/kubelet_interface/actors/kubelet)
file(MAKE_DIRECTORY ${kubelet_root})
file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR}/kubelet/interface.hpp ${kubelet_root}/interface.hpp SYMBOLIC)
add_library(actors_kubelet_interface INTERFACE)
target_include_directories(actors_kubelet_interface INTERFACE ${CMAKE_BINARY_DIR}/include/kubelet_interface)
target_link_libraries(actors_kubelet_interface INTERFACE actors_base actors_streams)
