troupe_library(NAME policies_scheduling
  SOURCES *
  LINKS policies_api policies_dra policies_queueing policies_volumes)
