troupe_library(NAME actors_controller PCH glue
  SOURCES *
  LINKS actors_api_client actors_base actors_directory actors_events actors_informer actors_kubelet_interface actors_metrics actors_types
        net_certificates policies_controllers policies_queueing
        policies_schema policies_strategy
  PRIVATE_LINKS policies_admission_policy policies_flow_control)
