# Built on demand, for the scripts beside it.
add_executable(cel_evaluate EXCLUDE_FROM_ALL cel_evaluate.cpp ${PROJECT_SOURCE_DIR}/actors/framework/base/time_zones.cpp)
target_link_libraries(cel_evaluate PRIVATE troupe_flags net_adapters net policies)
troupe_compile_as(cel_evaluate pure)
