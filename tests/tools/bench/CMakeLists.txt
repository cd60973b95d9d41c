troupe_test(tools_bench_test SOURCES etcd_requests_test.cpp histogram_test.cpp load_plan_test.cpp pod_phases_test.cpp procfs_test.cpp report_test.cpp request_pattern_test.cpp response_scan_test.cpp LINKS plain_tools)

# The whole program against a cluster of its own.
troupe_test(integration_bench_test SOURCES api_bench_test.cpp etcd_bench_test.cpp LINKS plain_tools LABELS integration)
target_compile_definitions(integration_bench_test PRIVATE TROUPE_PROGRAM="$<TARGET_FILE:troupe>")
add_dependencies(integration_bench_test troupe)
