troupe_library(NAME policies_authorization
  SOURCES access_review.cpp attributes.cpp authorizer.cpp escalation.cpp
          impersonation.cpp kubelet_request.cpp node_graph.cpp node_rules.cpp pod_references.cpp policy_rule.cpp product_path.cpp
          reconciliation.cpp role_index.cpp
  APART component_roles.cpp default_roles.cpp
  LINKS policies_api
  PRIVATE_LINKS policies_dra policies_volumes)

set(default_objects ${CMAKE_CURRENT_SOURCE_DIR}/default_objects.json)
troupe_embeds(default_roles.cpp "TROUPE_DEFAULT_OBJECTS=\"${default_objects}\"" ${default_objects})
