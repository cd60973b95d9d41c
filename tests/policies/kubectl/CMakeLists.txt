troupe_test(NAME policies_kubectl_test
  SOURCES client_config_test.cpp failure_test.cpp flags_test.cpp go_template_test.cpp jsonpath_test.cpp
          manifests_test.cpp portable_test.cpp resource_types_test.cpp tab_writer_test.cpp table_output_test.cpp
          text_test.cpp three_way_test.cpp view_test.cpp yaml_output_test.cpp
  LINKS policies_kubectl)
