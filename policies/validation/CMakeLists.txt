troupe_library(NAME policies_validation
  SOURCES access_review.cpp addresses.cpp autoscaler.cpp config_data.cpp container.cpp cron_job.cpp cron_schedule.cpp csi.cpp daemon_set.cpp
          deployment.cpp device.cpp device_capacity.cpp device_claim.cpp device_claim_status.cpp device_slice.cpp difference.cpp
          disruption_budget.cpp endpoints.cpp environment.cpp event.cpp field_path.cpp flow_control.cpp formats.cpp
          ingress.cpp job.cpp job_policies.cpp job_status.cpp limit_range.cpp metadata.cpp mount.cpp namespace.cpp
          network_limits.cpp network_policy.cpp node.cpp object_class.cpp options.cpp persistent_volume.cpp persistent_volume_claim.cpp
          placement.cpp pod.cpp pod_resize.cpp pod_resources.cpp pod_spec.cpp pod_status.cpp pod_update.cpp probe.cpp replica_rules.cpp report.cpp
          resource_quota.cpp resources.cpp role.cpp security_context.cpp selector.cpp service.cpp service_address.cpp signing_request.cpp
          stateful_set.cpp template.cpp validate.cpp volume.cpp volume_files.cpp volume_source.cpp webhook_client.cpp
  LINKS policies_api
  PRIVATE_LINKS policies_defaulting policies_dra policies_schema policies_strategy)
