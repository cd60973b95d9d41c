troupe_test(NAME policies_node_test
  SOURCES admission_test.cpp atomic_layout_test.cpp back_off_test.cpp claimed_volume_test.cpp component_conditions_test.cpp container_config_test.cpp credential_provider_test.cpp
  downward_test.cpp env_file_test.cpp environment_test.cpp event_correlator_test.cpp eviction_test.cpp expansion_test.cpp image_access_test.cpp
  image_gc_test.cpp image_pull_test.cpp memory_volume_test.cpp node_memory_test.cpp node_object_test.cpp node_options_test.cpp placement_test.cpp pod_network_test.cpp pod_phase_test.cpp
  pod_record_test.cpp pod_status_test.cpp pressure_test.cpp probe_test.cpp pull_secret_test.cpp references_test.cpp resize_test.cpp
  resize_room_test.cpp resources_test.cpp restart_all_test.cpp sandbox_config_test.cpp service_variables_test.cpp shutdown_test.cpp
  stream_target_test.cpp sysctl_test.cpp termination_test.cpp volume_device_test.cpp volume_test.cpp
  APART pod_plan_test.cpp volume_place_test.cpp
  LINKS policies_node policies_schema
  LABELS unit)
