troupe_test(integration_etcd_test LABELS integration)
target_compile_definitions(integration_etcd_test PRIVATE TROUPE_PROGRAM="$<TARGET_FILE:troupe>")
add_dependencies(integration_etcd_test troupe)
