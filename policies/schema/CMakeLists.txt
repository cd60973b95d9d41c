troupe_library(NAME policies_schema
  SOURCES
    conversion.cpp
    conversion_autoscaler.cpp
    conversion_event.cpp
    conform.cpp
    conformer.cpp
    decode.cpp
    description.cpp
    descriptor.cpp
    descriptor_loader.cpp
    disabled.cpp
    discovery.cpp
    document_tree.cpp
    go_text.cpp
    internal_form.cpp
    openapi.cpp
    protobuf_decode.cpp
    protobuf_encode.cpp
    protobuf_wire.cpp
    registry.cpp
    restore.cpp
    type.cpp
    version_order.cpp
    yaml_events.cpp
    yaml_reader.cpp
    zero.cpp
  APART scalar.cpp openapi_schema.cpp type_loader.cpp embedded_tables.cpp json_reader.cpp openapi_paths.cpp openapi_protobuf.cpp yaml_scalar.cpp
  LINKS policies_api Boost::json fmt::fmt
  PRIVATE_LINKS PkgConfig::YAML)

file(GLOB schema_tables CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/tables/*.json)
troupe_embeds(embedded_tables.cpp "TROUPE_SCHEMA_TABLES=\"${CMAKE_CURRENT_SOURCE_DIR}/tables\"" ${schema_tables})
