# The libraries and programs that the build needs. tools/packages installs them.
include_guard()
include(Archives)

# JSON lookups are so short and frequent that calls into a shared library are a measurable cost.
set(Boost_USE_STATIC_LIBS ON)
find_package(Boost 1.81 CONFIG REQUIRED COMPONENTS json system)
find_package(fmt REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(Python3 REQUIRED COMPONENTS Interpreter)
# Configuring starts Python about 80 times, and a wrapper such as pyenv's takes longer than the scripts.
execute_process(COMMAND ${Python3_EXECUTABLE} -c "import sys; print(sys.executable, end='')"
                OUTPUT_VARIABLE Python3_EXECUTABLE COMMAND_ERROR_IS_FATAL ANY)
find_package(spdlog REQUIRED)
find_package(Threads REQUIRED)
find_package(ZLIB REQUIRED)
if(TROUPE_TESTS)
  find_package(GTest REQUIRED)
endif()

find_package(PkgConfig REQUIRED)
pkg_check_modules(CURL REQUIRED libcurl>=7.87)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
pkg_check_modules(SYSTEMD REQUIRED IMPORTED_TARGET libsystemd)
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-0.1)

# libcurl and libsystemd are loaded on first use, so the build needs only their headers.
add_library(troupe_on_demand INTERFACE)
target_include_directories(troupe_on_demand SYSTEM INTERFACE ${CURL_INCLUDE_DIRS} ${SYSTEMD_INCLUDE_DIRS})
# The shared libarchive loads libxml2, ICU and Nettle for formats that Troupe does not read. Debian 12's libarchive-dev
# does not install the development files of liblzma and libacl, so they are named with their versions.
add_library(troupe_libarchive INTERFACE)
troupe_link_archives(troupe_libarchive ARCHIVES archive NEEDING liblzma.so.5 libacl.so.1 zstd bz2 z)

# Debian has no usable CMake configuration for CAF or RocksDB.
find_path(CAF_INCLUDE caf/actor_system.hpp REQUIRED)
add_library(troupe_caf INTERFACE)
target_include_directories(troupe_caf SYSTEM INTERFACE ${CAF_INCLUDE})
target_link_libraries(troupe_caf INTERFACE caf_core caf_io Threads::Threads)
add_library(troupe_rocksdb INTERFACE)
troupe_link_archives(troupe_rocksdb ARCHIVES rocksdb NEEDING snappy lz4 zstd bz2 z)

# pkg-config takes most of a minute to resolve the dependencies of gRPC and RE2, so they are listed here.
find_program(PROTOC protoc REQUIRED)
find_program(GRPC_CPP_PLUGIN grpc_cpp_plugin REQUIRED)
file(GLOB abseil ${CMAKE_SYSROOT}/usr/lib/${CMAKE_LIBRARY_ARCHITECTURE}/libabsl_*.a)
list(TRANSFORM abseil REPLACE ".*/lib(.*)\\.a" "\\1")
add_library(troupe_grpc INTERFACE)
troupe_link_archives(troupe_grpc ARCHIVES grpc++ grpc gpr absl_synchronization
                     MORE_ARCHIVES upb address_sorting ${abseil} NEEDING cares re2 ssl crypto z)
add_library(troupe_abseil INTERFACE)
troupe_link_archives(troupe_abseil ARCHIVES absl_strings absl_symbolize absl_time absl_time_zone MORE_ARCHIVES ${abseil})
add_library(troupe_protobuf INTERFACE)
troupe_link_archives(troupe_protobuf ARCHIVES protobuf-lite)

# Only the troupe binary uses jemalloc (docs/internals/decisions.md#jemalloc). Sanitizers have their own allocator.
find_library(JEMALLOC_LIBRARY jemalloc REQUIRED)
add_library(troupe_allocator INTERFACE)
if(NOT TROUPE_SANITIZE)
  target_link_libraries(troupe_allocator INTERFACE ${JEMALLOC_LIBRARY})
endif()
