# A device plugin that answers as real ones do.
add_library(support_devices STATIC EXCLUDE_FROM_ALL plugin.cpp)
target_link_libraries(support_devices PUBLIC net_grpc)
troupe_compile_as(support_devices pure_test)

add_executable(troupe_device_plugin EXCLUDE_FROM_ALL main.cpp)
target_link_libraries(troupe_device_plugin PRIVATE troupe_flags support_devices)
add_dependencies(troupe_drivers troupe_device_plugin)

add_executable(troupe_dra_driver EXCLUDE_FROM_ALL dra_driver.cpp)
target_link_libraries(troupe_dra_driver PRIVATE troupe_flags net_grpc)
target_compile_options(troupe_dra_driver PRIVATE -O0)
add_dependencies(troupe_drivers troupe_dra_driver)
