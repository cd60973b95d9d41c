troupe_library(NAME actors_cluster PCH glue
  SOURCES access_defaults.cpp api_endpoints.cpp cloud_parts.cpp control_plane.cpp machine_shutdown.cpp node.cpp role_label.cpp membership.cpp runtime.cpp worker.cpp
  APART bootstrap.cpp new_store.cpp
  LINKS actors_apiserver actors_base actors_controller actors_cri actors_csi actors_devices actors_directory actors_dns actors_election actors_events actors_node_api actors_kubelet
        actors_informer actors_metrics actors_mounts actors_network actors_outbound actors_proxy actors_runtime actors_scheduler actors_shards actors_store
        actors_supervisor actors_types actors_watch_cache policies_authorization policies_cluster policies_volumes
        actors_ingress actors_network_policy
  PRIVATE_LINKS actors_cloud actors_load_balancer net_logind)
