troupe_test(DATA NAME policies_schema_test
  SOURCES conform_test.cpp conformer_test.cpp conversion_autoscaler_test.cpp conversion_event_test.cpp
          conversion_test.cpp coverage_test.cpp decode_test.cpp descriptor_loader_test.cpp descriptor_test.cpp description_test.cpp
          disabled_test.cpp discovery_test.cpp document_tree_test.cpp embedded_tables_test.cpp go_text_test.cpp internal_form_test.cpp json_reader_test.cpp
          openapi_paths_test.cpp openapi_protobuf_test.cpp openapi_schema_test.cpp protobuf_decode_test.cpp
          protobuf_encode_test.cpp protobuf_wire_test.cpp registry_test.cpp restore_test.cpp scalar_test.cpp type_loader_test.cpp
          type_test.cpp version_order_test.cpp yaml_reader_test.cpp yaml_scalar_test.cpp zero_test.cpp
  APART openapi_test.cpp yaml_events_test.cpp
  LINKS policies_schema tests_definitions)
