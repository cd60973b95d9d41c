troupe_test(NAME tools_options_test SOURCES command_line_test.cpp options_test.cpp references_test.cpp text_file_test.cpp LINKS tools_options)
