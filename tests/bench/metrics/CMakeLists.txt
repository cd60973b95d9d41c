find_package(benchmark REQUIRED)
add_executable(metrics_bench reading_bench.cpp)
target_link_libraries(metrics_bench PRIVATE troupe_flags actors benchmark::benchmark_main)
