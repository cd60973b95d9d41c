# This very program as the next minor release and the one after would call themselves: what upgrades are tested with.
add_custom_target(troupe_releases)
foreach(ahead 1 2)
  math(EXPR minor "${PROJECT_VERSION_MINOR} + ${ahead}")
  add_executable(troupe_${ahead}_ahead EXCLUDE_FROM_ALL
    $<TARGET_OBJECTS:troupe> ${CMAKE_SOURCE_DIR}/actors/process/version.cpp)
  # Its own version.cpp comes before that of the library.
  target_compile_definitions(troupe_${ahead}_ahead PRIVATE TROUPE_VERSION="${PROJECT_VERSION_MAJOR}.${minor}.0")
  target_link_libraries(troupe_${ahead}_ahead PRIVATE troupe_flags troupe_allocator tools)
  add_dependencies(troupe_releases troupe_${ahead}_ahead)
endforeach()
