troupe_library(NAME policies_cluster
  SOURCES api_servers.cpp autopilot.cpp awaited.cpp component_status.cpp identity.cpp node_record.cpp quorum.cpp reach.cpp shard_map.cpp shard_map_json.cpp visitor.cpp
          volatile_group.cpp
  APART encryption.cpp
  LINKS policies_api
  PRIVATE_LINKS fmt::fmt)
