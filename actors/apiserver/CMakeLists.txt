troupe_library(NAME actors_api_client PCH actor
  SOURCES client.cpp
  LINKS actors_base)

troupe_library(NAME actors_apiserver PCH actor
  SOURCES access.cpp authenticate.cpp authorize.cpp behavior.cpp cache_follower.cpp check_token.cpp connect.cpp create.cpp evict.cpp
          execute.cpp extension.cpp forward_session.cpp grants.cpp http.cpp log_session.cpp look_up.cpp measured.cpp node_link.cpp operation.cpp pod_security.cpp pool.cpp
          proxy_fields.cpp proxy_lookup.cpp proxy_session.cpp quota.cpp
          read.cpp references.cpp remove.cpp removed_nodes.cpp render.cpp request_meter.cpp review.cpp service_tokens.cpp services.cpp shards.cpp stream_session.cpp subresource.cpp
          token_request.cpp type_hooks.cpp view.cpp watch_session.cpp write.cpp
          remote.cpp versions.cpp watch_versions.cpp webhook_calls.cpp webhook_stages.cpp
          admitters.cpp answer.cpp component_status.cpp flow_gate.cpp policy_parameters.cpp providers.cpp
  APART apply.cpp auditing.cpp commit.cpp patch.cpp
  LINKS actors_api_client actors_audit actors_base actors_directory actors_kubelet_interface actors_informer actors_metrics actors_outbound actors_shards actors_store actors_streams
        actors_watch_cache net_certificates net_http net_streams net_tls policies_admission policies_authorization policies_cluster policies_kinds policies_managed_fields policies_pipeline
        policies_queueing policies_routing policies_schema policies_strategy policies_webhooks
        policies_admission_policy policies_authentication policies_cel policies_flow_control
  PRIVATE_LINKS policies_controllers policies_custom_resources policies_defaulting policies_mutations policies_pod_security policies_printing policies_validation policies_warnings)
