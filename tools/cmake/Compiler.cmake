# Compiler flags, the compiler cache and precompiled headers.
include_guard()

# With jemalloc on huge pages, GCC needs 5% less time and Clang 20% less.
set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env)
if(NOT CMAKE_CROSSCOMPILING)
  list(APPEND CMAKE_CXX_COMPILER_LAUNCHER LD_PRELOAD=${JEMALLOC_LIBRARY} MALLOC_CONF=thp:always,dirty_decay_ms:-1)
endif()
find_program(CCACHE_PROGRAM ccache)
if(CCACHE_PROGRAM)
  # Paths are relative to the source directory, so clones share the cache. A miss skips the preprocessor lookup.
  list(APPEND CMAKE_CXX_COMPILER_LAUNCHER
       CCACHE_DEPEND=1 CCACHE_PCH_EXTSUM=1 CCACHE_SLOPPINESS=pch_defines,time_macros
       CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=true ${CCACHE_PROGRAM})
endif()
find_program(MOLD_PROGRAM mold)
find_program(LLD_PROGRAM ld.lld)
if(MOLD_PROGRAM)
  add_link_options(-fuse-ld=mold)
elseif(LLD_PROGRAM)
  add_link_options(-fuse-ld=lld)
endif()

# All targets share these flags, because a precompiled header works only with the flags that it was compiled with.
add_library(troupe_flags INTERFACE)
target_include_directories(troupe_flags INTERFACE ${CMAKE_SOURCE_DIR})
target_include_directories(troupe_flags SYSTEM INTERFACE ${CMAKE_BINARY_DIR}/generated)
target_link_libraries(troupe_flags INTERFACE Boost::json Boost::system fmt::fmt spdlog::spdlog Threads::Threads)
target_link_options(troupe_flags INTERFACE -Wl,--as-needed)
target_compile_definitions(troupe_flags INTERFACE
  BOOST_ALL_NO_LIB BOOST_ASIO_NO_DEPRECATED BOOST_ASIO_SEPARATE_COMPILATION
  $<$<NOT:$<CONFIG:Release>>:TROUPE_MUTATIONS>)
# Troupe parses network input as root, so a memory error must stop the process instead of running on. Sanitizers replace
# the functions that _FORTIFY_SOURCE checks, which also needs optimization.
target_compile_options(troupe_flags INTERFACE -fstack-protector-strong -fstack-clash-protection)
target_compile_definitions(troupe_flags INTERFACE _GLIBCXX_ASSERTIONS)
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT TROUPE_SANITIZE)
  set(TROUPE_FORTIFY -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
endif()
target_link_options(troupe_flags INTERFACE -Wl,-z,relro,-z,now)
# The code assumes that char is signed, as it is on x86.
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  target_compile_options(troupe_flags INTERFACE -fsigned-char)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  target_compile_options(troupe_flags INTERFACE -Wall -Wextra -Wpedantic -Wshadow -Wno-missing-field-initializers)
  # Warnings are errors only with the compiler that CI uses, so that a newer one cannot break a user's build.
  if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS 13)
    target_compile_options(troupe_flags INTERFACE -Werror)
  else()
    target_compile_options(troupe_flags INTERFACE -Wno-dangling-reference) # It reports every loop over a view.
  endif()
  # GCC reports false errors in inlined standard strings and optionals (its bugs 105329 and 105562).
  if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug" OR TROUPE_SANITIZE)
    target_compile_options(troupe_flags INTERFACE
      -Wno-maybe-uninitialized -Wno-restrict -Wno-array-bounds -Wno-stringop-overflow -Wno-stringop-overread)
  endif()
  if(CCACHE_PROGRAM)
    target_compile_options(troupe_flags INTERFACE -fpch-preprocess)
  endif()
  # Units are large. Collecting the compiler's garbage only above 1 GiB saves 5% of its time.
  target_compile_options(troupe_flags INTERFACE --param=ggc-min-heapsize=1048576)
else()
  # Only GCC's warnings are checked. Debian 12's libraries come from GCC 12, which mangles names as Clang 17 does.
  target_compile_options(troupe_flags INTERFACE -w -Wno-narrowing -fclang-abi-compat=17)
  # The function that pch_pure.hpp leaves to libfmt still gets a different name, so it is compiled here.
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/pch/fmt.cpp CONTENT "#include <fmt/format.h>
template void fmt::detail::vformat_to(fmt::detail::buffer<char>&, fmt::string_view,
                                      fmt::basic_format_args<fmt::format_context>, fmt::detail::locale_ref);\n")
  add_library(troupe_fmt STATIC ${CMAKE_BINARY_DIR}/pch/fmt.cpp)
  target_link_libraries(troupe_fmt PRIVATE fmt::fmt)
  target_link_libraries(troupe_flags INTERFACE troupe_fmt)
endif()
if(TROUPE_SANITIZE)
  target_compile_options(troupe_flags INTERFACE -fsanitize=${TROUPE_SANITIZE} -fno-omit-frame-pointer)
  target_link_options(troupe_flags INTERFACE -fsanitize=${TROUPE_SANITIZE})
  target_compile_options(troupe_flags INTERFACE
    $<$<CXX_COMPILER_ID:Clang>:-fsanitize-ignorelist=${CMAKE_SOURCE_DIR}/tests/support/ubsan_ignore.txt>)
endif()

# Cold code mostly passes work on and waits. It gets inlining of small functions, but not the slowest passes.
set(TROUPE_COLD_OPTIONS -O1)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  list(APPEND TROUPE_COLD_OPTIONS -fno-inline-functions-called-once -fno-tree-pta -fno-tree-dominator-opts -fno-tree-fre
       -fno-tree-dse -fno-dse -fno-ipa-modref -fno-forward-propagate -fno-tree-loop-optimize -fno-move-loop-invariants
       -fno-if-conversion -fno-tree-bit-ccp)
endif()

# A precompiled header has different bytes in each build. ccache reads this checksum of its input instead.
function(_troupe_write_pch_checksum target header)
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} -std=c++20 -I${CMAKE_SOURCE_DIR} -E -P ${header}
                  OUTPUT_VARIABLE text ERROR_QUIET RESULT_VARIABLE result)
  if(result EQUAL 0)
    string(TOUPPER "${CMAKE_BUILD_TYPE}" config)
    string(SHA256 sum "${CMAKE_CXX_COMPILER_VERSION} ${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${config}} ${TROUPE_SANITIZE} ${text}")
    file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/CMakeFiles/${target}.dir/cmake_pch.hxx${CMAKE_PCH_EXTENSION}.sum CONTENT "${sum}")
  endif()
endfunction()

# Defines a profile: a precompiled header, and the options that it and its users have in a release build.
function(_troupe_profile name header)
  cmake_parse_arguments(ARG "" "" "OPTIONS;LINKS" ${ARGN})
  add_library(troupe_profile_${name} INTERFACE)
  target_link_libraries(troupe_profile_${name} INTERFACE troupe_flags ${ARG_LINKS})
  target_compile_options(troupe_profile_${name} INTERFACE "$<$<CONFIG:Release>:${ARG_OPTIONS}>")
  if(TROUPE_PCH)
    set(target troupe_pch_${name})
    file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/pch/${target}.cpp CONTENT "")
    add_library(${target} OBJECT EXCLUDE_FROM_ALL ${CMAKE_BINARY_DIR}/pch/${target}.cpp)
    target_link_libraries(${target} PRIVATE troupe_profile_${name})
    target_precompile_headers(${target} PRIVATE ${CMAKE_CURRENT_LIST_DIR}/${header})
    if(CCACHE_PROGRAM)
      _troupe_write_pch_checksum(${target} ${CMAKE_CURRENT_LIST_DIR}/${header})
    endif()
  elseif(name MATCHES "^actor")
    target_compile_options(troupe_profile_${name} INTERFACE
      -include${CMAKE_SOURCE_DIR}/actors/framework/base/spawn_without_arguments.hpp)
  endif()
endfunction()

_troupe_profile(pure pch_pure.hpp OPTIONS ${TROUPE_FORTIFY})
_troupe_profile(actor pch_actor.hpp OPTIONS ${TROUPE_FORTIFY})
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  _troupe_profile(pure_cold pch_pure.hpp OPTIONS ${TROUPE_FORTIFY} ${TROUPE_COLD_OPTIONS})
  _troupe_profile(actor_cold pch_actor.hpp OPTIONS ${TROUPE_FORTIFY} ${TROUPE_COLD_OPTIONS})
endif()
if(TROUPE_TESTS)
  # Most test code runs once, so optimizing it costs more time than it saves.
  _troupe_profile(pure_test pch_test_pure.hpp OPTIONS -O0 LINKS GTest::gmock)
  _troupe_profile(actor_test pch_test_actor.hpp OPTIONS -O0 LINKS GTest::gmock)
endif()

function(troupe_compile_as target profile)
  if(NOT CMAKE_BUILD_TYPE STREQUAL "Release")
    string(REPLACE "_cold" "" profile ${profile})
  endif()
  target_link_libraries(${target} PRIVATE troupe_profile_${profile})
  if(TROUPE_PCH)
    target_precompile_headers(${target} REUSE_FROM troupe_pch_${profile})
  endif()
endfunction()
