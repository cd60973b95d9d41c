# A driver for volumes that answers as real ones do.
add_library(support_csi STATIC EXCLUDE_FROM_ALL driver.cpp)
target_link_libraries(support_csi PUBLIC net_grpc)
troupe_compile_as(support_csi pure_test)

add_executable(troupe_csi_driver EXCLUDE_FROM_ALL main.cpp)
target_link_libraries(troupe_csi_driver PRIVATE troupe_flags support_csi)
add_custom_target(troupe_drivers DEPENDS troupe_csi_driver)
