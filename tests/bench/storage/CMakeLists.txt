find_package(benchmark REQUIRED)
add_executable(storage_bench store_bench.cpp mvcc_bench.cpp watch_bench.cpp)
target_link_libraries(storage_bench PRIVATE troupe_flags actors benchmark::benchmark_main)
