troupe_library(NAME policies_strategy
  SOURCES context.cpp core_strategy.cpp device_strategy.cpp eviction.cpp pod_strategy.cpp qos.cpp scale.cpp
          service_allocations.cpp service_allocator.cpp service_ranges.cpp strategy.cpp workload_strategy.cpp
  APART binding.cpp deletion.cpp
  LINKS policies_api policies_schema
  PRIVATE_LINKS policies_mutations)
