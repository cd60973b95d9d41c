add_executable(http_serve serve.cpp)
target_link_libraries(http_serve PRIVATE troupe_flags net)
add_executable(http_load load.cpp)
target_link_libraries(http_load PRIVATE troupe_flags net)
