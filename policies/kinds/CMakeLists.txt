troupe_library(NAME policies_kinds
  SOURCES *
  LINKS policies_admission policies_api policies_printing policies_schema policies_strategy policies_validation policies_warnings
  PRIVATE_LINKS policies_custom_resources policies_defaulting policies_webhooks fmt::fmt)
