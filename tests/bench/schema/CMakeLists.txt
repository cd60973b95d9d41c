find_package(benchmark REQUIRED)
add_executable(schema_bench schema_bench.cpp)
target_link_libraries(schema_bench PRIVATE troupe_flags policies benchmark::benchmark_main)
target_compile_definitions(schema_bench PRIVATE TROUPE_TEST_DATA="${CMAKE_SOURCE_DIR}/tests/data")
