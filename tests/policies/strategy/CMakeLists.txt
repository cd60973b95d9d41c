troupe_test(NAME policies_strategy_test
  SOURCES binding_test.cpp context_test.cpp core_strategy_test.cpp deletion_test.cpp device_strategy_test.cpp pod_strategy_test.cpp qos_test.cpp
          scale_test.cpp service_allocations_test.cpp service_allocator_test.cpp service_ranges_test.cpp strategy_test.cpp
          workload_strategy_test.cpp
  APART eviction_test.cpp
  LINKS tests_kinds policies_strategy)
