# What the checks notice.
troupe_test(simulation_cluster_test ACTORS SOURCES mutations_test.cpp page_test.cpp LINKS injected_bugs tools LABELS actor TIMEOUT 900)
# All scenarios with many seeds, by the program that is shipped.
troupe_test(simulation_scenarios_test ACTORS SOURCES scenarios_test.cpp LINKS tools LABELS actor TIMEOUT 1800)
target_compile_definitions(simulation_scenarios_test PRIVATE
  TROUPE_SCENARIOS="${CMAKE_SOURCE_DIR}/tools/chaos/scenarios")
# Simulated clusters free small things by the million, of which the C library keeps only seven of a size at hand.
set(TROUPE_KEEP_FREED "GLIBC_TUNABLES=glibc.malloc.tcache_count=65535")
set_property(TEST simulation_scenarios_test APPEND PROPERTY ENVIRONMENT ${TROUPE_KEEP_FREED})

# Each scenario is a separate nightly test, so that it has its own timeout and runs in parallel with the others.
set(seeds 500)
set(repeated_seeds 500)
if(TROUPE_SANITIZE)
  set(seeds 3)
  set(repeated_seeds 20)
endif()
file(GLOB scenarios CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/tools/chaos/scenarios/*.yaml)
foreach(scenario ${scenarios})
  cmake_path(GET scenario STEM scenario)
  string(REPLACE "-" "_" scenario ${scenario})
  troupe_nightly_test(scenario_${scenario} simulation_scenarios_test FILTER all/shipped_scenario.holds/${scenario}
    ENVIRONMENT TROUPE_SEEDS=${seeds} ${TROUPE_KEEP_FREED} TIMEOUT 36000 LABELS scenarios)
endforeach()
troupe_nightly_test(simulated_run simulation_scenarios_test FILTER -all/shipped_scenario.*
  ENVIRONMENT TROUPE_TWICE=${repeated_seeds} ${TROUPE_KEEP_FREED} TIMEOUT 36000 LABELS scenarios)
