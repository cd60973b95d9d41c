troupe_test(NAME actors_directory_test PCH actor SOURCES dependencies_test.cpp directory_test.cpp LINKS actors_directory LABELS actor)
