troupe_library(NAME actors_audit PCH actor
  SOURCES journal.cpp log_file.cpp trail.cpp writer.cpp
  LINKS actors_base net_http policies_audit
  PRIVATE_LINKS net_certificates net_owned)
