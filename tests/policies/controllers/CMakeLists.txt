troupe_test(NAME policies_controllers_test
  SOURCES claim_test.cpp condition_test.cpp deployment_conditions_test.cpp deployment_history_test.cpp
          deployment_rollout_test.cpp deployment_scale_test.cpp deployment_state_test.cpp deployment_test.cpp
          garbage_test.cpp owner_test.cpp plan_test.cpp pods_test.cpp replica_set_test.cpp role_aggregation_test.cpp
          service_backends_test.cpp template_hash_test.cpp world.cpp
          account_token_test.cpp bootstrap_token_test.cpp controller_revisions_test.cpp node_ttl_test.cpp signing_request_test.cpp
          unused_token_test.cpp daemon_set_backoff_test.cpp daemon_set_history_test.cpp daemon_set_pod_test.cpp daemon_set_rollout_test.cpp
          daemon_set_test.cpp custom_definition_test.cpp horizontal_sources_test.cpp flow_configuration_test.cpp policy_status_test.cpp
          remote_content_test.cpp resource_claims_test.cpp service_addresses_test.cpp
  APART cron_expression_test.cpp cron_job_history_test.cpp cron_job_test.cpp cron_starts_test.cpp
        cron_zone_rule_test.cpp cron_zone_test.cpp disruption_test.cpp horizontal_autoscaler_test.cpp horizontal_limits_test.cpp horizontal_replicas_test.cpp endpoint_slices_test.cpp endpoints_test.cpp mirrored_endpoints_test.cpp
        job_backoff_test.cpp job_census_test.cpp job_failure_policy_test.cpp job_indexes_test.cpp job_outcome_test.cpp
        job_pod_test.cpp job_scale_test.cpp job_status_test.cpp job_strays_test.cpp job_test.cpp
        claim_growth_test.cpp ephemeral_claims_test.cpp namespace_deletion_test.cpp persistent_claim_test.cpp provisioning_test.cpp node_eviction_test.cpp node_lifecycle_test.cpp pod_gc_test.cpp resource_quota_test.cpp root_certificate_test.cpp service_account_test.cpp
        stateful_set_claims_test.cpp stateful_set_history_test.cpp stateful_set_pod_test.cpp
        stateful_set_status_test.cpp stateful_set_test.cpp storage_protection_test.cpp taint_eviction_test.cpp volume_attachment_test.cpp zone_state_test.cpp
  LINKS policies_controllers policies_defaulting)
