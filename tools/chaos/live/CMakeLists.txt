troupe_library(NAME tools_chaos_live PCH pure
  SOURCES api.cpp bystanders.cpp containers.cpp evidence.cpp faults.cpp find_cluster.cpp first_process.cpp given.cpp
          hold.cpp hosts.cpp keeper.cpp layout.cpp leaders.cpp live_run.cpp load.cpp order_path.cpp orders.cpp past.cpp pods.cpp
          recover.cpp rest.cpp services.cpp side_load.cpp state.cpp status.cpp verify.cpp watch_record.cpp watches.cpp
  LINKS actors_runtime net_http net_process policies_chaos tools_bench tools_chaos_report
  PRIVATE_LINKS policies_oci tools_options fmt::fmt)
