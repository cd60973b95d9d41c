# What the checks notice.
troupe_test(simulation_cluster_test ACTORS SOURCES mutations_test.cpp page_test.cpp LINKS injected_bugs tools LABELS actor TIMEOUT 900)
# All scenarios with many seeds, by the program that is shipped.
troupe_test(simulation_scenarios_test ACTORS SOURCES scenarios_test.cpp LINKS tools LABELS actor TIMEOUT 1800)
target_compile_definitions(simulation_scenarios_test PRIVATE
  TROUPE_SCENARIOS="${CMAKE_SOURCE_DIR}/tools/chaos/scenarios")
# Simulated clusters free small things by the million, of which the C library keeps only seven of a size at hand.
set(TROUPE_KEEP_FREED "GLIBC_TUNABLES=glibc.malloc.tcache_count=65535")
set_property(TEST simulation_scenarios_test APPEND PROPERTY ENVIRONMENT ${TROUPE_KEEP_FREED})
