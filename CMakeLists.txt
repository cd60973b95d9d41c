cmake_minimum_required(VERSION 3.25...4.4) # Debian 12 has 3.25.
project(troupe VERSION 0.4.0 LANGUAGES CXX C)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

option(TROUPE_PCH "Precompile the standard library, Boost.JSON and CAF" ON)
option(TROUPE_UNITS "Compile many files as one unit, which is much faster for a full build" ON)
option(TROUPE_TESTS "Build the tests" ON)
set(TROUPE_SANITIZE "" CACHE STRING "Sanitizers, separated by commas: address,undefined or thread")

list(APPEND CMAKE_MODULE_PATH "${CMAKE_SOURCE_DIR}/tools/cmake")
include(Dependencies)
include(Compiler)
include(Targets)
include(Generated)

# A library contains every .cpp file below its SOURCES, so a new file needs no change here. Every build runs
# tools/cmake/boundaries.py, which checks what each layer and component includes.

# The "hot" libraries have the code that stands out in profiles of `troupe bench api` and `troupe bench hollow`.

troupe_library(text SOURCES policies/text LINKS troupe_abseil isal OpenSSL::Crypto ZLIB::ZLIB)

set(hot_policies policies/api policies/apiserver/managed_fields policies/apiserver/routing
  policies/apiserver/admission policies/apiserver/flow_control policies/apiserver/pipeline
  policies/apiserver/registry/core/pod policies/apiserver/strategy policies/apiserver/validation
  policies/framework/tracing policies/scheduler)
set(cold_api policies/api/cel policies/api/cli policies/api/devices policies/api/documents policies/api/storage
  policies/scheduler/devices)
troupe_library(hot_policies API SOURCES ${hot_policies} EXCEPT ${cold_api}
  SEPARATE policies/api/schema/embedded_tables.cpp LINKS policies)
troupe_library(policies API COLD SOURCES policies ${cold_api} EXCEPT policies/text ${hot_policies}
  SEPARATE policies/apiserver/authorization/default_roles.cpp
  LINKS hot_policies text Boost::json OpenSSL::Crypto re2 PkgConfig::YAML)

troupe_library(files COLD SOURCES storage/files LINKS text)
troupe_library(storage SOURCES storage EXCEPT storage/files storage/restic
  LINKS files text troupe_rocksdb OpenSSL::Crypto)
troupe_library(restic API SOURCES storage/restic LINKS storage policies zstd)

set(hot_net net/asio net/dns net/http net/link net/tls)
set(grpc_clients net/cri net/csi net/devices net/etcd)
set(net_adapters net/cni net/haproxy net/policy_table net/registry net/s3 net/user_files)
troupe_library(hot_net SOURCES ${hot_net} SEPARATE net/asio/asio.cpp LINKS net)
troupe_library(net COLD SOURCES net EXCEPT ${hot_net} ${grpc_clients} ${net_adapters}
  SEPARATE net/netlink/namespace.cpp net/nftables/conntrack.cpp net/firewall/xtables.cpp
  LINKS hot_net text Boost::system OpenSSL::SSL PkgConfig::NGHTTP2 ZLIB::ZLIB mnl nftnl netfilter_conntrack
        files troupe_on_demand)
# These use policies, which the thread sanitizer's tests then need not build.
troupe_library(net_adapters API COLD SOURCES ${net_adapters} LINKS net policies)
troupe_library(net_grpc COLD SOURCES ${grpc_clients} LINKS net grpc_messages grpc_stubs)

set(hot_actors actors/apiserver actors/framework/base actors/store/interface actors/store/member)
set(cold_apiserver actors/apiserver/audit actors/apiserver/node_api actors/apiserver/outbound actors/apiserver/types)
troupe_library(hot_actors ACTORS SOURCES ${hot_actors} EXCEPT ${cold_apiserver} LINKS actors)
troupe_library(actors ACTORS COLD SOURCES actors ${cold_apiserver} EXCEPT ${hot_actors}
  SEPARATE actors/runtime/embedded/pause.cpp actors/kubelet/volumes/project_quota.cpp actors/process/version.cpp
           actors/runtime/embedded/container_log_writer.cpp actors/kubelet/marker_process.cpp
  LINKS hot_actors policies storage restic net net_adapters net_grpc troupe_caf troupe_libarchive isal zstd)

# The commands that need no actors, so that their tests can run under sanitizers.
set(plain_tools tools/bench tools/chaos/report tools/client tools/options)
troupe_library(plain_tools API COLD SOURCES ${plain_tools} SEPARATE tools/bench/machine.cpp
  LINKS net_adapters net policies)
troupe_library(tools ACTORS COLD SOURCES tools EXCEPT ${plain_tools} tools/troupe/main.cpp
  SEPARATE tools/doctor/examine_pod_traffic.cpp ${dashboard_files} LINKS plain_tools actors)

add_executable(troupe tools/troupe/main.cpp ${commit_source})
add_dependencies(troupe commit)
troupe_compile_as(troupe actor COLD)
# The linker keeps the first copy of an inline function, so the fully optimized libraries come first, and the
# commands, whose pages a node does not need, come last. The loader searches shared libraries in this order too, and
# most of its lookups are for CAF and libcrypto.
target_link_libraries(troupe PRIVATE caf_core caf_io OpenSSL::Crypto hot_actors hot_policies storage hot_net text
                      actors policies net net_adapters tools troupe_allocator)
# This also drops the parts of libarchive that would need libxml2 and Nettle.
target_link_options(troupe PRIVATE -Wl,--gc-sections)
# Keeps the static initializers together, as GNU ld does. Otherwise they page in code of gRPC that never runs.
target_link_options(troupe PRIVATE -Wl,-z,keep-text-section-prefix)
# Every start reads all relocations, and templates generate many identical functions.
target_link_options(troupe PRIVATE -Wl,-z,pack-relative-relocs -Wl,--icf=safe)
set_target_properties(troupe PROPERTIES TROUPE_TAKES_ARCHIVES ON)

add_subdirectory(tools/package)
if(TROUPE_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
