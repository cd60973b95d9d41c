troupe_test(NAME actors_disclosure_test ALONE PCH actor
  SOURCES chance.cpp disclosure_test.cpp oracle.cpp
  LINKS actors_apiserver actors_informer actors_watch_cache policies_defaulting policies_mutations tests_support
  LABELS actor)
# As in tests/simulation/cluster: the release build has no bugs to switch on.
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  target_sources(actors_disclosure_test PRIVATE
    ${CMAKE_SOURCE_DIR}/policies/pipeline/paging.cpp ${CMAKE_SOURCE_DIR}/policies/pipeline/route.cpp)
  target_link_libraries(actors_disclosure_test PRIVATE policies_pipeline)
  target_compile_definitions(actors_disclosure_test PRIVATE TROUPE_MUTATIONS)
endif()
# The same with more seeds than anyone waits for.
add_test(NAME actors_disclosure_nightly COMMAND actors_disclosure_test --gtest_filter=disclosure_test.*)
set_tests_properties(actors_disclosure_nightly PROPERTIES LABELS nightly TIMEOUT 7200 ENVIRONMENT "TROUPE_SEEDS=10000")
