troupe_library(NAME actors_store PCH actor
  SOURCES autopilot.cpp behavior.cpp error.cpp forwarding.cpp hasher.cpp log_writer.cpp maintenance.cpp members.cpp
          messages.cpp
          proposals.cpp range_index.cpp reads.cpp shard.cpp shard_files.cpp snapshot_stream.cpp snapshots.cpp
          transport.cpp unsettled.cpp
  APART watches.cpp
  LINKS actors_base actors_directory actors_metrics policies_cluster policies_inspection storage_engine storage_log storage_mvcc storage_raft storage_snapshot
  PRIVATE_LINKS net_owned policies_mutations)
