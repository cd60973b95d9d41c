troupe_library(NAME policies_controllers
  SOURCES *
  APART claim.cpp cron_expression.cpp cron_job.cpp cron_job_history.cpp cron_starts.cpp cron_zone.cpp
        cron_zone_rule.cpp endpoints.cpp horizontal_autoscaler.cpp horizontal_limits.cpp horizontal_replicas.cpp job.cpp job_backoff.cpp job_census.cpp job_failure_policy.cpp job_indexes.cpp job_outcome.cpp
        job_pod.cpp job_scale.cpp job_status.cpp job_strays.cpp node_eviction.cpp replica_set.cpp stateful_set.cpp stateful_set_claims.cpp
        stateful_set_history.cpp stateful_set_pod.cpp stateful_set_status.cpp
  LINKS policies_api policies_schema policies_scheduling policies_volumes
  PRIVATE_LINKS policies_admission policies_admission_policy policies_flow_control policies_authorization policies_defaulting policies_mutations
                policies_services policies_strategy)
