troupe_test(NAME tools_troupe_test PCH none
  SOURCES admin_kubeconfig_test.cpp background_test.cpp confidential_test.cpp dashboard_proxy_test.cpp discovery_test.cpp late_network_test.cpp master_test.cpp node_join_test.cpp node_return_test.cpp permissions_test.cpp resident_test.cpp server_renewal_test.cpp service_manager_test.cpp settings_test.cpp
  LINKS policies_documents tools_troupe
  LABELS integration)
