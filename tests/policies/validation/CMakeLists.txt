troupe_test(NAME policies_validation_test ALONE
  SOURCES webhook_client_test.cpp access_review_test.cpp addresses_test.cpp autoscaler_test.cpp config_data_test.cpp container_test.cpp
          cron_job_test.cpp cron_schedule_test.cpp csi_test.cpp daemon_set_test.cpp deployment_test.cpp device_capacity_test.cpp device_claim_status_test.cpp device_claim_test.cpp device_slice_test.cpp
          device_test.cpp difference_test.cpp disruption_budget_test.cpp
          endpoints_test.cpp environment_test.cpp event_test.cpp field_path_test.cpp flow_control_test.cpp formats_test.cpp ingress_test.cpp
          job_policies_test.cpp job_status_test.cpp job_test.cpp limit_range_test.cpp metadata_test.cpp mount_test.cpp
          namespace_test.cpp network_limits_test.cpp network_policy_test.cpp node_test.cpp object_class_test.cpp options_test.cpp
          persistent_volume_claim_test.cpp persistent_volume_test.cpp placement_test.cpp pod_resize_test.cpp pod_resources_test.cpp
          pod_spec_test.cpp           pod_status_test.cpp pod_test.cpp pod_update_test.cpp probe_test.cpp replica_rules_test.cpp report_test.cpp
          resource_quota_test.cpp resources_test.cpp role_test.cpp security_context_test.cpp selector_test.cpp
          service_address_test.cpp signing_request_test.cpp stateful_set_test.cpp template_test.cpp validate_test.cpp volume_files_test.cpp
          volume_source_test.cpp volume_test.cpp
  APART service_test.cpp
  LINKS tests_kinds policies_validation)
# Tables of rules, for the tests of kinds that live elsewhere.
add_library(tests_rules INTERFACE)
_troupe_include_root(tests_rules INTERFACE)
target_link_libraries(tests_rules INTERFACE tests_kinds)
