find_package(benchmark REQUIRED)
add_executable(inspect_bench steps_bench.cpp trace_bench.cpp)
target_link_libraries(inspect_bench PRIVATE troupe_flags actors benchmark::benchmark_main)
