# Functions that define libraries and test programs.
include_guard()

file(GLOB_RECURSE TROUPE_CODE CONFIGURE_DEPENDS RELATIVE ${CMAKE_SOURCE_DIR}
  actors/*.[ch]pp net/*.[ch]pp policies/*.[ch]pp storage/*.[ch]pp tools/*.[ch]pp)
list(FILTER TROUPE_CODE EXCLUDE REGEX "/node_modules/")

add_custom_command(OUTPUT boundaries.stamp
  COMMAND Python3::Interpreter tools/cmake/boundaries.py
  COMMAND ${CMAKE_COMMAND} -E touch ${CMAKE_BINARY_DIR}/boundaries.stamp
  WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} DEPENDS ${TROUPE_CODE} tools/cmake/boundaries.py
  COMMENT "Checking the boundaries of layers and components")
add_custom_target(boundaries DEPENDS boundaries.stamp)

# A test replaces these objects with ones in which bugs can be injected, so they never share a unit with other files.
set(TROUPE_INJECTABLE "")
foreach(file ${TROUPE_CODE})
  file(STRINGS ${file} found REGEX "policies/framework/mutations.hpp" LIMIT_INPUT 2048)
  if(found AND CMAKE_BUILD_TYPE STREQUAL "Release")
    list(APPEND TROUPE_INJECTABLE ${file})
  endif()
endforeach()

# Replaces the files in the list `variable`, whose paths are relative to the source directory, with units of at most
# `size` files (docs/internals/decisions.md#unity-builds).
function(_troupe_combine variable name size)
  list(TRANSFORM ${variable} PREPEND ${CMAKE_SOURCE_DIR}/ OUTPUT_VARIABLE _troupe_units)
  list(LENGTH _troupe_units count)
  if(TROUPE_UNITS AND count GREATER 1)
    execute_process(
      COMMAND ${Python3_EXECUTABLE} -S tools/cmake/units.py --split-edited ${CMAKE_BINARY_DIR}/units/${name} ${size}
              ${${variable}}
      WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} OUTPUT_VARIABLE _troupe_units COMMAND_ERROR_IS_FATAL ANY)
    # The first edit of a file in a unit runs CMake again, which takes the file out of that unit.
    set(record ${CMAKE_BINARY_DIR}/units/${name}/digests)
    file(STRINGS ${record} combined)
    list(TRANSFORM combined REPLACE "^[0-9a-f]+ " "${CMAKE_SOURCE_DIR}/")
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${record} ${combined})
  endif()
  set(${variable} ${_troupe_units} PARENT_SCOPE)
endfunction()

# troupe_library(name [ACTORS | API] [COLD] SOURCES directories [EXCEPT paths] [SEPARATE files] LINKS targets)
#   ACTORS    The code uses CAF.
#   API       The code uses API objects, but not CAF.
#   COLD      The code is not on a hot path, and is optimized less.
#   EXCEPT    Leaves out files or subdirectories. A directory in SOURCES that is below one of them is still included.
#   SEPARATE  Keeps files out of units, because they have their own options or include conflicting system headers.
function(troupe_library name)
  cmake_parse_arguments(ARG "ACTORS;API;COLD" "" "SOURCES;EXCEPT;SEPARATE;LINKS" ${ARGN})
  set(files "")
  foreach(directory ${ARG_SOURCES})
    set(below ${TROUPE_CODE})
    list(FILTER below INCLUDE REGEX "^${directory}/.*\\.cpp$")
    foreach(path ${ARG_EXCEPT})
      if(path MATCHES "^${directory}/")
        list(FILTER below EXCLUDE REGEX "^${path}(/|$)")
      endif()
    endforeach()
    list(APPEND files ${below})
  endforeach()
  set(injectable "")
  foreach(file ${TROUPE_INJECTABLE})
    if(file IN_LIST files)
      list(APPEND injectable ${file})
    endif()
  endforeach()
  list(REMOVE_ITEM files "" ${injectable} ${ARG_SEPARATE})
  _troupe_combine(files ${name} 60)
  _troupe_combine(injectable ${name}_injectable 60)

  add_library(${name} STATIC ${files} ${injectable} ${ARG_SEPARATE})
  target_link_libraries(${name} PUBLIC ${ARG_LINKS})
  add_dependencies(${name} boundaries)
  set(profile pure)
  if(ARG_ACTORS)
    set(profile actor)
  elseif(ARG_API)
    set(profile api)
  endif()
  if(ARG_COLD)
    list(APPEND profile COLD)
  endif()
  troupe_compile_as(${name} ${profile})
endfunction()

# Returns the .cpp files below the current directory, except those that belong to another CMakeLists.txt.
function(_troupe_own_sources result)
  file(GLOB_RECURSE files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.cpp)
  foreach(list ${TROUPE_TEST_LISTS})
    cmake_path(GET list PARENT_PATH directory)
    cmake_path(RELATIVE_PATH directory)
    list(FILTER files EXCLUDE REGEX "^${directory}/")
  endforeach()
  set(${result} ${files} PARENT_SCOPE)
endfunction()

function(_troupe_add_ctest name timeout labels)
  add_test(NAME ${name} COMMAND ${ARGN} --gtest_brief=1 --gtest_output=json:${CMAKE_BINARY_DIR}/test-results/${name}.json)
  if(timeout)
    # Long tests start first, so that the run does not end on one core.
    set_tests_properties(${name} PROPERTIES COST ${timeout})
  else()
    set(timeout 300)
  endif()
  if("integration" IN_LIST labels)
    # These tests share the host's network and cgroups. They run one at a time, beside tests with other labels.
    set_tests_properties(${name} PROPERTIES RESOURCE_LOCK host COST 10000)
  elseif("actor" IN_LIST labels AND TROUPE_SANITIZE)
    math(EXPR timeout "10 * ${timeout}") # Their timeouts are meant for the release build.
  endif()
  set(support ${CMAKE_SOURCE_DIR}/tests/support)
  set(environment UBSAN_OPTIONS=print_stacktrace=1:halt_on_error=1:suppressions=${support}/ubsan.supp
                  TSAN_OPTIONS=suppressions=${support}/tsan.supp)
  if("actor" IN_LIST labels OR "simulation" IN_LIST labels)
    # These tests compute in virtual time, and get only a small share of a core while the end-to-end tests run. Their
    # limit is therefore CPU time. The longer timeout still ends a deadlock.
    list(APPEND environment TROUPE_CPU_SECONDS=${timeout})
    math(EXPR timeout "${timeout} + 1200")
  endif()
  set_tests_properties(${name} PROPERTIES LABELS "${labels}" TIMEOUT ${timeout} ENVIRONMENT "${environment}")
endfunction()

# troupe_test(name [ACTORS | OPTIMIZED] [DATA] [SOURCES files] [EXTRA files] LINKS targets [LABELS labels]
#             [TIMEOUT seconds])
# Defines a GoogleTest binary. If its tests are in several directories, ctest runs each directory in its own process.
#   OPTIMIZED  A release build optimizes the test code too, because it takes most of the run time.
#   SOURCES    The default is every .cpp file below this directory that no other CMakeLists.txt covers.
#   EXTRA      Adds helpers from other directories, by their path from the source directory.
#   DATA       The tests read tests/data.
#   LABELS     The default is unit.
function(troupe_test name)
  cmake_parse_arguments(ARG "ACTORS;OPTIMIZED;DATA" "TIMEOUT" "SOURCES;EXTRA;LINKS;LABELS" ${ARGN})
  if(NOT ARG_SOURCES)
    _troupe_own_sources(ARG_SOURCES)
  endif()
  if(NOT ARG_LABELS)
    set(ARG_LABELS unit)
  endif()
  file(RELATIVE_PATH here ${CMAKE_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  list(TRANSFORM ARG_SOURCES PREPEND ${here}/)
  set(files ${ARG_SOURCES} ${ARG_EXTRA})
  _troupe_combine(files ${name} 26)

  add_executable(${name} ${files})
  target_link_libraries(${name} PRIVATE ${ARG_LINKS} test_main)
  if(ARG_ACTORS)
    troupe_compile_as(${name} actor_test)
  elseif(ARG_OPTIMIZED AND CMAKE_BUILD_TYPE STREQUAL "Release")
    troupe_compile_as(${name} pure)
  elseif(here MATCHES "^tests/policies")
    troupe_compile_as(${name} api_test)
  else()
    troupe_compile_as(${name} pure_test)
  endif()
  if(ARG_DATA)
    target_compile_definitions(${name} PRIVATE TROUPE_TEST_DATA="${CMAKE_SOURCE_DIR}/tests/data")
  endif()
  if(name IN_LIST TROUPE_THREADED)
    list(APPEND ARG_LABELS threaded)
  endif()
  foreach(label ${ARG_LABELS})
    add_dependencies(tests_${label} ${name})
  endforeach()

  list(FILTER ARG_SOURCES INCLUDE REGEX "_test\\.cpp$")
  list(TRANSFORM ARG_SOURCES REPLACE "/[^/]*$" "" OUTPUT_VARIABLE directories)
  list(REMOVE_DUPLICATES directories)
  if(directories STREQUAL here)
    _troupe_add_ctest(${name} "${ARG_TIMEOUT}" "${ARG_LABELS}" ${name})
    return()
  endif()
  foreach(directory ${directories})
    string(REGEX REPLACE "^tests/(.*)" "\\1_test" entry ${directory})
    string(REPLACE "/" "_" entry ${entry})
    _troupe_add_ctest(${entry} "${ARG_TIMEOUT}" "${ARG_LABELS}" ${name} --folder=${directory})
  endforeach()
endfunction()
