troupe_library(NAME policies_inspection
  SOURCES actor_names.cpp checks.cpp follow.cpp gather.cpp latency.cpp rates.cpp redact.cpp sample.cpp steps.cpp store.cpp syncs.cpp table.cpp taint_trouble.cpp target.cpp tree.cpp webhook_trouble.cpp why.cpp
  LINKS policies_api policies_schema fmt::fmt
  PRIVATE_LINKS policies_controllers policies_coverage policies_dra)
