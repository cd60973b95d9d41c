troupe_test(NAME policies_api_test
  SOURCES document_memory_test.cpp document_text_test.cpp field_selector_test.cpp json_test.cpp label_syntax_test.cpp list_index_test.cpp notes_test.cpp object_test.cpp
          object_table_test.cpp persistent_set_test.cpp quantity_test.cpp resource_test.cpp selector_test.cpp status_test.cpp time_test.cpp
  LINKS policies_api)
