troupe_library(NAME policies_dra SOURCES * LINKS policies_api PRIVATE_LINKS policies_cel fmt::fmt)
