find_package(GTest REQUIRED)
# Headers only. A test that includes the larger fixture links what it is made of.
add_library(tests_support INTERFACE)
_troupe_include_root(tests_support INTERFACE)
target_link_libraries(tests_support INTERFACE actors_base actors_directory actors_store GTest::gtest)
# The start of the programs that folders share (tools/cmake/SharedTests.cmake).
add_library(tests_folder_main OBJECT EXCLUDE_FROM_ALL folder_main.cpp)
target_link_libraries(tests_folder_main PRIVATE troupe_flags GTest::gmock)
