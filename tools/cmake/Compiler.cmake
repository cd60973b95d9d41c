# Compiler flags, the compiler cache and precompiled headers.
include_guard()

if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang" OR CMAKE_CXX_COMPILER_VERSION VERSION_LESS 19)
  message(FATAL_ERROR "Troupe needs Clang 19 or later. Run `tools/packages build`, and then `cmake --preset release`.")
endif()
# CMake drops the variables of a preset when the compiler of a build directory changes.
if(NOT CMAKE_BUILD_TYPE)
  message(FATAL_ERROR "The build type is not set. Run `cmake --preset release`, or repeat it if the compiler has changed.")
endif()

# With jemalloc on huge pages, Clang needs 20% less time.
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
# Debian 12's mold cannot pack relocations in a way that the C library accepts.
find_program(LLD_PROGRAM NAMES ld.lld-19 ld.lld)
if(NOT LLD_PROGRAM)
  message(FATAL_ERROR "Troupe needs the linker LLD. Run `tools/packages build`, and then `cmake --preset release`.")
endif()
add_link_options(--ld-path=${LLD_PROGRAM})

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
target_compile_options(troupe_flags INTERFACE -Wall -Wextra -Wpedantic -Wshadow -Wno-missing-field-initializers)
# Clang reports the deprecated function that libstdc++ itself calls in std::stable_sort.
target_compile_options(troupe_flags INTERFACE -Wno-deprecated-declarations)
# Warnings are errors only with the compiler and the libraries that CI uses, so that newer ones cannot break a user's build.
cmake_host_system_information(RESULT codename QUERY DISTRIB_VERSION_CODENAME)
if(codename STREQUAL "bookworm" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 20)
  target_compile_options(troupe_flags INTERFACE -Werror)
endif()
# Debian's libraries come from GCC, which mangles names as Clang 17 does.
target_compile_options(troupe_flags INTERFACE -fclang-abi-compat=17)
# The function that pch_pure.hpp leaves to libfmt still gets a different name, so it is compiled here.
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/pch/fmt.cpp CONTENT "#include <fmt/format.h>
template void fmt::detail::vformat_to(fmt::detail::buffer<char>&, fmt::string_view,
                                      fmt::basic_format_args<fmt::format_context>, fmt::detail::locale_ref);\n")
add_library(troupe_fmt STATIC ${CMAKE_BINARY_DIR}/pch/fmt.cpp)
target_compile_options(troupe_fmt PRIVATE -fstack-protector-strong -fstack-clash-protection ${TROUPE_FORTIFY})
target_link_libraries(troupe_fmt PRIVATE fmt::fmt)
target_link_libraries(troupe_flags INTERFACE troupe_fmt)
if(TROUPE_SANITIZE)
  target_compile_options(troupe_flags INTERFACE -fsanitize=${TROUPE_SANITIZE} -fno-omit-frame-pointer
    -fsanitize-ignorelist=${CMAKE_SOURCE_DIR}/tests/support/ubsan_ignore.txt)
  target_link_options(troupe_flags INTERFACE -fsanitize=${TROUPE_SANITIZE})
endif()

# Cold code mostly passes work on and waits. Inlining only the smallest functions halves the time of the optimizer and
# the code generator, and makes the code a quarter smaller.
# Its functions are aligned to 4 bytes instead of 16.
set(TROUPE_COLD_OPTIONS -O1 "SHELL:-mllvm -inline-threshold=15" "SHELL:-mllvm -inlinehint-threshold=15"
  "SHELL:-mllvm -align-all-functions=2")
# A sixth of the code runs only during an exception. In a section of its own, a node neither reads it nor keeps it in memory.
# On arm64, Clang 19 accepts these options, but the program then crashes or hangs at its first exception.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  set(TROUPE_SPLIT_OPTIONS -fsplit-machine-functions "SHELL:-mllvm -mfs-split-ehcode"
    "SHELL:-mllvm -bbsections-cold-text-prefix=.text.unlikely.")
endif()

# ccache can make this option's path relative, unlike that of CMake's default.
set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -include-pch <PCH_FILE>)
# By default, CMake marks precompiled headers as system headers, which hides their warnings.
set(CMAKE_PCH_PROLOGUE "")

# Defines a profile: precompiled headers, and the options that they and their users have in a release build.
function(_troupe_profile name)
  cmake_parse_arguments(ARG "" "" "HEADERS;OPTIONS;LINKS" ${ARGN})
  add_library(troupe_profile_${name} INTERFACE)
  target_link_libraries(troupe_profile_${name} INTERFACE troupe_flags ${ARG_LINKS})
  target_compile_options(troupe_profile_${name} INTERFACE "$<$<CONFIG:Release>:${ARG_OPTIONS}>")
  if(TROUPE_PCH)
    set(target troupe_pch_${name})
    file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/pch/${target}.cpp CONTENT "")
    add_library(${target} OBJECT EXCLUDE_FROM_ALL ${CMAKE_BINARY_DIR}/pch/${target}.cpp)
    target_link_libraries(${target} PRIVATE troupe_profile_${name})
    list(TRANSFORM ARG_HEADERS REPLACE ".+" "<tools/cmake/pch_\\0.hpp>")
    target_precompile_headers(${target} PRIVATE ${ARG_HEADERS})
    # A precompiled header has different bytes in each build, so ccache reads this file instead. It still compares the
    # headers inside, because Clang lists them as dependencies of each user.
    file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/CMakeFiles/${target}.dir/cmake_pch.hxx${CMAKE_PCH_EXTENSION}.sum
         CONTENT "${ARG_HEADERS}")
  elseif(name MATCHES "^actor")
    target_compile_options(troupe_profile_${name} INTERFACE
      -include${CMAKE_SOURCE_DIR}/actors/framework/base/spawn_without_arguments.hpp)
  endif()
endfunction()

# Nearly every unit includes these headers of the project. They would hide missing includes in a build without units.
if(TROUPE_UNITS)
  set(api_headers api)
  set(actor_headers api actor_base)
endif()
_troupe_profile(pure HEADERS pure OPTIONS ${TROUPE_FORTIFY})
_troupe_profile(api HEADERS pure ${api_headers} OPTIONS ${TROUPE_FORTIFY})
_troupe_profile(actor HEADERS actor ${actor_headers} OPTIONS ${TROUPE_FORTIFY})
if(TROUPE_TESTS)
  # Most test code runs once, so optimizing it costs more time than it saves.
  _troupe_profile(pure_test HEADERS pure test OPTIONS -O0 LINKS GTest::gmock)
  _troupe_profile(api_test HEADERS pure ${api_headers} test OPTIONS -O0 LINKS GTest::gmock)
  _troupe_profile(actor_test HEADERS actor ${actor_headers} test OPTIONS -O0 LINKS GTest::gmock)
endif()

# troupe_compile_as(target profile [COLD])
function(troupe_compile_as target profile)
  target_link_libraries(${target} PRIVATE troupe_profile_${profile})
  if(NOT profile MATCHES "_test$" AND CMAKE_BUILD_TYPE STREQUAL "Release")
    # The linker can drop or merge only functions that have their own section.
    target_compile_options(${target} PRIVATE -ffunction-sections ${TROUPE_SPLIT_OPTIONS})
  endif()
  if("COLD" IN_LIST ARGN AND CMAKE_BUILD_TYPE STREQUAL "Release")
    target_compile_options(${target} PRIVATE ${TROUPE_COLD_OPTIONS})
  endif()
  if(TROUPE_PCH)
    target_precompile_headers(${target} REUSE_FROM troupe_pch_${profile})
  endif()
endfunction()
