add_library(test_main STATIC EXCLUDE_FROM_ALL test_main.cpp)
target_link_libraries(test_main PUBLIC GTest::gmock)
troupe_compile_as(test_main pure_test)

# The release build cannot inject bugs. A test that links this library gets objects that can, in place of the others.
if(TROUPE_INJECTABLE)
  list(TRANSFORM TROUPE_INJECTABLE PREPEND ${CMAKE_SOURCE_DIR}/ OUTPUT_VARIABLE sources)
  add_library(injected_bugs OBJECT EXCLUDE_FROM_ALL ${sources})
  target_compile_definitions(injected_bugs PUBLIC TROUPE_MUTATIONS)
  target_link_libraries(injected_bugs PUBLIC actors)
  troupe_compile_as(injected_bugs actor_test)
else()
  add_library(injected_bugs INTERFACE)
endif()
