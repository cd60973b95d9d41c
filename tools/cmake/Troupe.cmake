# The build rules of the project: one target per folder, which sees only the folders it links.
include_guard()
include(Archives)
include(Units)
include(SharedTests)
# Libraries are compiled together, whoever looked for what they need.
set(CMAKE_FIND_PACKAGE_TARGETS_GLOBAL ON)

find_package(Threads REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(ZLIB REQUIRED)
find_package(Boost 1.81 REQUIRED COMPONENTS json system)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-0.1)
pkg_check_modules(SYSTEMD REQUIRED IMPORTED_TARGET libsystemd)

# Debian ships CAF and RocksDB without usable CMake configs for our purpose.
find_path(CAF_INCLUDE caf/actor_system.hpp REQUIRED)
add_library(troupe_caf INTERFACE)
target_include_directories(troupe_caf SYSTEM INTERFACE ${CAF_INCLUDE})
target_link_libraries(troupe_caf INTERFACE caf_core caf_io Threads::Threads)
add_library(troupe_rocksdb INTERFACE)
troupe_link_archives(troupe_rocksdb ARCHIVES rocksdb NEEDING snappy lz4 zstd bz2 z)
# Of the programs; tests take the C library's, sanitizers bring their own (docs/internals/decisions/0010-jemalloc.md).
add_library(troupe_allocator INTERFACE)
find_library(JEMALLOC_LIBRARY jemalloc REQUIRED)
if(NOT TROUPE_SANITIZE)
  target_link_libraries(troupe_allocator INTERFACE ${JEMALLOC_LIBRARY})
endif()

# With jemalloc on huge pages GCC needs a twentieth less time, and Clang a fifth.
set(CMAKE_CXX_COMPILER_LAUNCHER
    ${CMAKE_COMMAND} -E env LD_PRELOAD=${JEMALLOC_LIBRARY} MALLOC_CONF=thp:always,dirty_decay_ms:-1)
find_program(CCACHE_PROGRAM ccache)
if(CCACHE_PROGRAM)
  # Paths below the source folder count relative to it: another clone finds what this one has compiled. What is not
  # found is not preprocessed for a second look.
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

string(TOUPPER "${CMAKE_BUILD_TYPE}" TROUPE_CONFIG)

# Flags common to all targets. A precompiled header is only used by targets with the same flags.
add_library(troupe_flags INTERFACE)
target_link_options(troupe_flags INTERFACE -Wl,--as-needed)
target_compile_definitions(troupe_flags INTERFACE
  BOOST_ALL_NO_LIB BOOST_ASIO_SEPARATE_COMPILATION BOOST_BEAST_SEPARATE_COMPILATION
  $<TARGET_PROPERTY:spdlog::spdlog,INTERFACE_COMPILE_DEFINITIONS>
  $<TARGET_PROPERTY:fmt::fmt,INTERFACE_COMPILE_DEFINITIONS>
  $<TARGET_PROPERTY:Boost::json,INTERFACE_COMPILE_DEFINITIONS>
  $<TARGET_PROPERTY:Boost::system,INTERFACE_COMPILE_DEFINITIONS>
  BOOST_CONTAINER_DYN_LINK BOOST_CONTAINER_NO_LIB)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  target_compile_options(troupe_flags INTERFACE -Wall -Wextra -Wpedantic -Wshadow -Wno-missing-field-initializers -Werror)
  # GCC 12 sees errors in inlined standard strings and optionals that are not there (its bugs 105329 and 105562).
  if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug" OR TROUPE_SANITIZE)
    target_compile_options(troupe_flags INTERFACE -Wno-maybe-uninitialized -Wno-restrict -Wno-array-bounds -Wno-stringop-overflow -Wno-stringop-overread)
  endif()
  if(CCACHE_PROGRAM)
    target_compile_options(troupe_flags INTERFACE -fpch-preprocess)
  endif()
  # Units are large: the compiler looks for what it can free first at 1 GiB, which saves a twentieth of its time.
  target_compile_options(troupe_flags INTERFACE --param=ggc-min-heapsize=1048576)
else()
  # Clang builds what runs under sanitizers, in half the time. The warnings that count are those of the release's compiler.
  # Debian's libraries come from GCC 12, which names templates as Clang did up to 17.
  target_compile_options(troupe_flags INTERFACE -w -Wno-narrowing -fclang-abi-compat=17)
  # The function that pch_pure.hpp leaves to libfmt has another name even so.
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
endif()

# What tests are written in is compiled once and runs once: optimizing it costs more than it gains.
set(TROUPE_TEST_OPTIONS $<$<CONFIG:Release>:-O0>)

# Code that hands work on and waits: small functions are inlined, and the passes that take longest are left out.
set(TROUPE_GLUE_OPTIONS -O1)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  list(APPEND TROUPE_GLUE_OPTIONS -fno-inline-functions-called-once -fno-tree-pta -fno-tree-dominator-opts -fno-tree-fre
       -fno-tree-dse -fno-dse -fno-ipa-modref -fno-forward-propagate -fno-tree-loop-optimize -fno-move-loop-invariants
       -fno-if-conversion -fno-tree-bit-ccp)
endif()

function(_troupe_pch target header)
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/pch/${target}.cpp CONTENT "")
  add_library(${target} OBJECT ${CMAKE_BINARY_DIR}/pch/${target}.cpp)
  target_link_libraries(${target} PRIVATE troupe_flags troupe_caf Boost::json fmt::fmt spdlog::spdlog)
  target_precompile_headers(${target} PRIVATE ${header})
  if(CCACHE_PROGRAM)
    _troupe_sum_of_pch(${target} ${header})
  endif()
endfunction()

# A precompiled header has other bytes each time that it is made, and in each folder. The compiler's cache looks at this
# sum of what is in it instead, so that another clone finds what this one has compiled.
function(_troupe_sum_of_pch target header)
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} -std=c++20 -E -P ${header}
                  OUTPUT_VARIABLE text ERROR_VARIABLE errors RESULT_VARIABLE result)
  if(result EQUAL 0)
    string(SHA256 sum "${CMAKE_CXX_COMPILER_VERSION} ${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${TROUPE_CONFIG}} ${TROUPE_SANITIZE} ${text}")
    file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/CMakeFiles/${target}.dir/cmake_pch.hxx${CMAKE_PCH_EXTENSION}.sum CONTENT "${sum}")
  endif()
endfunction()
if(TROUPE_PCH)
  _troupe_pch(troupe_pch_pure ${CMAKE_SOURCE_DIR}/tools/cmake/pch_pure.hpp)
  _troupe_pch(troupe_pch_actor ${CMAKE_SOURCE_DIR}/tools/cmake/pch_actor.hpp)
  if(CMAKE_BUILD_TYPE STREQUAL "Release")
    _troupe_pch(troupe_pch_glue ${CMAKE_SOURCE_DIR}/tools/cmake/pch_actor.hpp)
    target_compile_options(troupe_pch_glue PRIVATE ${TROUPE_GLUE_OPTIONS})
  endif()
  if(TROUPE_TESTS)
    find_package(GTest REQUIRED)
    _troupe_pch(troupe_pch_test_pure ${CMAKE_SOURCE_DIR}/tools/cmake/pch_test_pure.hpp)
    _troupe_pch(troupe_pch_test_actor ${CMAKE_SOURCE_DIR}/tools/cmake/pch_test_actor.hpp)
    # For the flags that its users are compiled with.
    target_link_libraries(troupe_pch_test_pure PRIVATE GTest::gmock)
    target_link_libraries(troupe_pch_test_actor PRIVATE GTest::gmock)
    foreach(pch troupe_pch_test_pure troupe_pch_test_actor)
      target_compile_options(${pch} PRIVATE ${TROUPE_TEST_OPTIONS})
    endforeach()
  endif()
endif()

# The include root of a target holds nothing but the target's own folder, so that including a header
# of a folder that is not linked fails to compile.
function(_troupe_include_root target scope)
  file(RELATIVE_PATH rel ${CMAKE_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  set(root ${CMAKE_BINARY_DIR}/include/${target})
  get_filename_component(parent ${root}/${rel} DIRECTORY)
  file(MAKE_DIRECTORY ${parent})
  file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR} ${root}/${rel} SYMBOLIC)
  target_include_directories(${target} ${scope} ${root})
endfunction()

# Precompiled headers, and flags that go with them.
function(_troupe_use_pch target pch)
  if(pch STREQUAL "glue" AND CMAKE_BUILD_TYPE STREQUAL "Release")
    target_compile_options(${target} PRIVATE ${TROUPE_GLUE_OPTIONS})
  elseif(pch STREQUAL "glue")
    set(pch actor)
  endif()
  if(TROUPE_PCH AND NOT pch STREQUAL "none")
    target_precompile_headers(${target} REUSE_FROM troupe_pch_${pch})
  endif()
endfunction()

# PCH glue: an actor that hands work to others and waits. Two thirds of the time that CAF's templates cost the compiler
# is optimization, which such code does not need.
# APART: files whose unnamed namespaces do not go with those of the others, and those that a test replaces.
# troupe_library(NAME policies_api PCH pure|actor|glue|none SOURCES a.cpp… APART b.cpp… LINKS PUBLIC-deps… PRIVATE_LINKS deps…)
function(troupe_library)
  cmake_parse_arguments(ARG "" "NAME;PCH" "SOURCES;APART;LINKS;PRIVATE_LINKS" ${ARGN})
  if(NOT ARG_PCH)
    set(ARG_PCH pure)
  endif()
  if(ARG_SOURCES STREQUAL "*")
    file(GLOB ARG_SOURCES CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.cpp)
    list(REMOVE_ITEM ARG_SOURCES "" ${ARG_APART})
  endif()
  set(shared "")
  if(TROUPE_UNITS)
    file(RELATIVE_PATH folder ${CMAKE_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
    string(REGEX REPLACE "/.*" "" floor ${folder})
    list(TRANSFORM ARG_SOURCES PREPEND ${folder}/)
    if(floor IN_LIST TROUPE_SHARED AND NOT ARG_PCH STREQUAL "none")
      _troupe_share_units(${floor})
      set(ARG_SOURCES "")
    else()
      _troupe_write_units(${ARG_NAME} "${ARG_SOURCES}" 40 ARG_SOURCES)
    endif()
  endif()
  if(ARG_SOURCES OR ARG_APART)
    add_library(${ARG_NAME} STATIC ${ARG_SOURCES} ${ARG_APART})
    target_link_libraries(${ARG_NAME} PRIVATE troupe_flags PUBLIC ${ARG_LINKS} PRIVATE ${ARG_PRIVATE_LINKS})
    _troupe_include_root(${ARG_NAME} PUBLIC)
    _troupe_use_pch(${ARG_NAME} ${ARG_PCH})
  else()
    add_library(${ARG_NAME} INTERFACE)
    target_link_libraries(${ARG_NAME} INTERFACE ${ARG_LINKS})
    _troupe_include_root(${ARG_NAME} INTERFACE)
  endif()
  if(shared)
    target_link_libraries(${ARG_NAME} INTERFACE $<LINK_ONLY:${shared}>)
  endif()
endfunction()

# What every program of tests is compiled and linked with.
function(_troupe_test_program target pch links)
  target_link_libraries(${target} PRIVATE troupe_flags ${links} GTest::gmock)
  target_compile_options(${target} PRIVATE ${TROUPE_TEST_OPTIONS})
  if(TROUPE_PCH AND NOT pch STREQUAL "none")
    target_precompile_headers(${target} REUSE_FROM troupe_pch_test_${pch})
  endif()
endfunction()

set(TROUPE_TEST_FILES_TOGETHER 12)

# troupe_test(NAME policies_api_test PCH … SOURCES … LINKS … LABELS unit)
# The Google Test cases of a folder; ctest runs them as one entry, tests/run counts them. With units, folders of
# policies and of actors share programs (SharedTests.cmake), unless they say ALONE: they need a target of their own, or
# have fixtures that are named as others'. DATA: it reads tests/data, whose place its sources are then compiled with.
function(troupe_test)
  cmake_parse_arguments(ARG "DATA;ALONE" "NAME;PCH;TIMEOUT" "SOURCES;APART;LINKS;LABELS" ${ARGN})
  if(NOT ARG_PCH)
    set(ARG_PCH pure)
  endif()
  if(NOT ARG_LABELS)
    set(ARG_LABELS unit)
  endif()
  file(RELATIVE_PATH folder ${CMAKE_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  set(own ${ARG_SOURCES})
  list(FILTER own EXCLUDE REGEX "^\\.\\.")
  if(TROUPE_UNITS AND NOT ARG_ALONE AND NOT ARG_DATA AND folder MATCHES "^tests/(policies|actors)/")
    # Files of other folders are in the program already.
    string(JOIN _ program shared ${CMAKE_MATCH_1} ${ARG_LABELS} tests)
    _troupe_share_test(${program} ${folder} ${ARG_PCH} "${own}" "${ARG_APART}" "${ARG_LINKS}")
    add_custom_target(${ARG_NAME})
    add_dependencies(${ARG_NAME} ${program})
    set(command ${program} --folder=${folder})
  else()
    list(LENGTH own count)
    if(TROUPE_UNITS AND count GREATER 1)
      list(REMOVE_ITEM ARG_SOURCES ${own})
      list(TRANSFORM own PREPEND ${folder}/)
      _troupe_write_units(${ARG_NAME} "${own}" ${TROUPE_TEST_FILES_TOGETHER} own)
      list(APPEND ARG_SOURCES ${own})
    endif()
    add_executable(${ARG_NAME} ${ARG_SOURCES} ${ARG_APART})
    _troupe_include_root(${ARG_NAME} PUBLIC)
    _troupe_test_program(${ARG_NAME} ${ARG_PCH} "${ARG_LINKS};GTest::gtest_main")
    if(ARG_DATA)
      target_compile_definitions(${ARG_NAME} PRIVATE TROUPE_TEST_DATA="${CMAKE_SOURCE_DIR}/tests/data")
    endif()
    set(command ${ARG_NAME})
  endif()
  add_test(NAME ${ARG_NAME} COMMAND ${command} --gtest_brief=1
           --gtest_output=json:${CMAKE_BINARY_DIR}/test-results/${ARG_NAME}.json)
  if(ARG_TIMEOUT)
    # Long ones begin first, or they would end the run on one core.
    set_tests_properties(${ARG_NAME} PROPERTIES COST ${ARG_TIMEOUT})
  else()
    set(ARG_TIMEOUT 300)
  endif()
  foreach(label ${ARG_LABELS})
    add_dependencies(tests_${label} ${ARG_NAME})
  endforeach()
  if(ARG_NAME IN_LIST TROUPE_THREADED)
    list(APPEND ARG_LABELS threaded)
    add_dependencies(tests_threaded ${ARG_NAME})
  endif()
  set_tests_properties(${ARG_NAME} PROPERTIES LABELS "${ARG_LABELS}" TIMEOUT ${ARG_TIMEOUT}
    ENVIRONMENT "UBSAN_OPTIONS=print_stacktrace=1:halt_on_error=1:suppressions=${CMAKE_SOURCE_DIR}/tests/support/ubsan.supp;TSAN_OPTIONS=suppressions=${CMAKE_SOURCE_DIR}/tests/support/tsan.supp")
endfunction()

# The assembler copies the files into the program: a change of one must assemble SOURCE again. Their sum is in the
# command, because a compiler cache knows of no other files than those that the compiler reads.
function(troupe_embeds SOURCE DEFINITION)
  set(sums "")
  foreach(file IN LISTS ARGN)
    file(SHA256 ${file} sum)
    string(APPEND sums ${sum})
  endforeach()
  string(SHA256 sums "${sums}")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${ARGN})
  set_source_files_properties(${SOURCE} PROPERTIES
    COMPILE_DEFINITIONS "${DEFINITION};TROUPE_EMBEDDED_SUM=\"${sums}\""
    OBJECT_DEPENDS "${ARGN}"
    SKIP_PRECOMPILE_HEADERS ON)
endfunction()
