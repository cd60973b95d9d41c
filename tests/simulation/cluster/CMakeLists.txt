# What the checks notice.
troupe_test(NAME simulation_cluster_test PCH actor
  SOURCES mutations_test.cpp page_test.cpp
  LINKS policies_mutations tools_chaos
  LABELS actor TIMEOUT 900)
# The release build has no bugs to switch on. The sources that know any are compiled again with them; as objects of the
# program they come before those in the libraries, where they must be objects of their own (APART).
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  set(knowing
    actors/apiserver/commit.cpp actors/apiserver/patch.cpp actors/store/watches.cpp actors/watch_cache/serve.cpp
    policies/controllers/claim.cpp policies/controllers/endpoints.cpp policies/controllers/node_eviction.cpp
    policies/controllers/replica_set.cpp policies/strategy/binding.cpp
    policies/strategy/deletion.cpp storage/log/engine_log.cpp storage/raft/fsm.cpp storage/raft/log.cpp
    storage/raft/reads.cpp storage/raft/replication.cpp)
  list(TRANSFORM knowing PREPEND ${CMAKE_SOURCE_DIR}/)
  target_sources(simulation_cluster_test PRIVATE ${knowing})
  target_link_libraries(simulation_cluster_test PRIVATE
    actors_apiserver actors_store actors_watch_cache policies_controllers policies_custom_resources policies_strategy
    storage_log storage_raft)
  target_compile_definitions(simulation_cluster_test PRIVATE TROUPE_MUTATIONS)
endif()
# All scenarios with many seeds, by the program that is shipped.
troupe_test(NAME simulation_scenarios_test PCH actor
  SOURCES scenarios_test.cpp
  LINKS tools_chaos
  LABELS actor TIMEOUT 1800)
target_compile_definitions(simulation_scenarios_test PRIVATE
  TROUPE_SCENARIOS="${CMAKE_SOURCE_DIR}/tools/chaos/scenarios")
# Simulated clusters free small things by the million, of which the C library keeps only seven of a size at hand.
set(TROUPE_KEEP_FREED "GLIBC_TUNABLES=glibc.malloc.tcache_count=65535")
set_tests_properties(simulation_scenarios_test PROPERTIES ENVIRONMENT ${TROUPE_KEEP_FREED})
# The same with more and longer runs than anyone waits for.
add_test(NAME simulation_scenarios_nightly COMMAND simulation_scenarios_test)
set_tests_properties(simulation_scenarios_nightly PROPERTIES LABELS nightly TIMEOUT 36000
  ENVIRONMENT "TROUPE_SEEDS=500;TROUPE_TWICE=500;${TROUPE_KEEP_FREED}")
