troupe_library(NAME tools_chaos_report PCH pure
  SOURCES interrupt.cpp operation.cpp page.cpp report.cpp
  LINKS policies_api policies_chaos
  PRIVATE_LINKS fmt::fmt)
add_subdirectory(live)

troupe_library(NAME tools_chaos PCH glue
  SOURCES autoscalers.cpp bystanders.cpp checks.cpp command.cpp convergence.cpp custom_types.cpp daemons.cpp disturb.cpp orders.cpp owner.cpp scenario_file.cpp side_load.cpp
          simulated_run.cpp workload.cpp
  LINKS actors_simulation policies_chaos tools_chaos_report
  PRIVATE_LINKS policies_documents policies_services storage_mvcc tools_chaos_live tools_options tools_troupe fmt::fmt)
