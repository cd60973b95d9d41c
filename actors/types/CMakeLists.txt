troupe_library(NAME actors_types PCH glue
  SOURCES *
  LINKS actors_api_client actors_base actors_directory actors_informer actors_outbound policies_schema
  PRIVATE_LINKS policies_controllers policies_custom_resources)
