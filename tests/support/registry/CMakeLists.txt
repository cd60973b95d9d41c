# A registry of images that answers as bad ones do.
add_library(support_registry STATIC EXCLUDE_FROM_ALL registry.cpp)
target_link_libraries(support_registry PUBLIC net_adapters)
troupe_compile_as(support_registry pure_test)
