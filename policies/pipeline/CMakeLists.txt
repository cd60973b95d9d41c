troupe_library(NAME policies_pipeline
  SOURCES patch_document.cpp patched.cpp query_options.cpp write.cpp
  APART applied.cpp paging.cpp route.cpp
  LINKS policies_api policies_kinds policies_managed_fields policies_routing policies_schema policies_strategy policies_admission
  PRIVATE_LINKS policies_coverage policies_custom_resources policies_mutations policies_patch policies_validation policies_warnings)
