troupe_library(NAME tools_troupe PCH glue
  SOURCES access_providers.cpp actor_exits.cpp admin_kubeconfig.cpp data_removal.cpp down_command.cpp host_networks.cpp node_readiness.cpp saved_options.cpp settings_file.cpp
          api_server.cpp background.cpp cluster_client.cpp confidential.cpp dashboard.cpp dashboard_proxy.cpp dashboard_sockets.cpp discovery.cpp down.cpp etcd_api.cpp hand_over.cpp host_end.cpp instance.cpp kubelet_port.cpp late_network.cpp machine.cpp master.cpp
          node.cpp node_join.cpp node_members.cpp node_return.cpp permissions.cpp pki.cpp process.cpp references.cpp removal.cpp resident.cpp run.cpp
          server_renewal.cpp service.cpp service_manager.cpp settings.cpp start_wait.cpp store_check.cpp store_members.cpp store_shards.cpp token.cpp up.cpp
  APART audit_log.cpp store_encryption.cpp version.cpp
  LINKS actors_apiserver actors_backup actors_chaos actors_cluster actors_directory actors_etcd actors_node_api actors_join actors_kubelet_port actors_link actors_metrics actors_network actors_shards actors_supervisor
        net_certificates net_discovery net_etcd net_http policies_api policies_authentication policies_cluster policies_joining policies_node tools_bench
        tools_options
  PRIVATE_LINKS actors_inspector net_netlink net_websocket policies_admission policies_chaos policies_cloud policies_documents policies_load_balancer policies_network policies_validation storage_engine tools_dashboard tools_store)
target_compile_definitions(tools_troupe PRIVATE TROUPE_VERSION="${PROJECT_VERSION}")

add_executable(troupe main.cpp)
target_link_libraries(troupe PRIVATE troupe_flags troupe_allocator tools_backup tools_bench tools_chaos tools_image tools_inspect tools_kubectl_program tools_store tools_troupe)
if(TROUPE_PCH AND CMAKE_BUILD_TYPE STREQUAL "Release")
  target_compile_options(troupe PRIVATE ${TROUPE_GLUE_OPTIONS})
  target_precompile_headers(troupe REUSE_FROM troupe_pch_glue)
endif()
set_target_properties(troupe PROPERTIES TROUPE_TAKES_ARCHIVES ON RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
