# Code that the build generates, and files that it embeds in the binary.
include_guard()
set(generated ${CMAKE_BINARY_DIR}/generated)

# The schema tables and the default roles. The assembler embeds them, which ccache does not see, so their checksum is
# part of the compiler's command.
function(_troupe_embed source definition)
  set(sums "")
  foreach(file IN LISTS ARGN)
    file(SHA256 ${file} sum)
    string(APPEND sums ${sum})
  endforeach()
  string(SHA256 sums "${sums}")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${ARGN})
  set_source_files_properties(${source} PROPERTIES
    COMPILE_DEFINITIONS "${definition};TROUPE_EMBEDDED_SUM=\"${sums}\"" OBJECT_DEPENDS "${ARGN}" SKIP_PRECOMPILE_HEADERS ON)
endfunction()
set(tables ${CMAKE_SOURCE_DIR}/policies/api/schema/tables)
file(GLOB table_files CONFIGURE_DEPENDS ${tables}/*.json ${tables}/descriptions/*.txt)
_troupe_embed(policies/api/schema/embedded_tables.cpp "TROUPE_SCHEMA_TABLES=\"${tables}\"" ${table_files})
set(roles ${CMAKE_SOURCE_DIR}/policies/apiserver/authorization/default_objects.json)
_troupe_embed(policies/apiserver/authorization/default_roles.cpp "TROUPE_DEFAULT_OBJECTS=\"${roles}\"" ${roles})

# Typed views of API objects, and health problems. They are generated at configure time, so that editors and linters
# find them.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS tools/cmake/units.py policies/framework/health/catalog.toml)
foreach(script tools/tables/views.py tools/tables/problems.py)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${script})
  execute_process(COMMAND ${Python3_EXECUTABLE} -B ${script} ${generated}
                  WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} COMMAND_ERROR_IS_FATAL ANY)
endforeach()

# gRPC messages and stubs. Only etcd's messages are on a hot path. The rest is compiled as two units, because most of the
# time goes into the headers of gRPC and protobuf.
set(outputs "")
set(cold_messages "")
set(stubs "")
foreach(proto net/cri/runtime net/csi/csi net/csi/registration net/devices/dra net/devices/plugin
              net/devices/pod_resources net/etcd/rpc)
  set(output ${generated}/${proto})
  add_custom_command(OUTPUT ${output}.pb.cc ${output}.pb.h ${output}.grpc.pb.cc ${output}.grpc.pb.h
    COMMAND ${PROTOC} -I ${CMAKE_SOURCE_DIR} --cpp_out=${generated} --grpc_out=${generated}
            --plugin=protoc-gen-grpc=${GRPC_CPP_PLUGIN} ${proto}.proto
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} DEPENDS ${proto}.proto)
  list(APPEND outputs ${output}.pb.cc)
  string(APPEND stubs "#include \"${proto}.grpc.pb.cc\"\n")
  if(NOT proto MATCHES "etcd")
    string(APPEND cold_messages "#include \"${proto}.pb.cc\"\n")
  endif()
endforeach()
file(CONFIGURE OUTPUT ${generated}/grpc_stubs.cpp CONTENT "${stubs}")
file(CONFIGURE OUTPUT ${generated}/grpc_messages.cpp CONTENT "${cold_messages}")
set_source_files_properties(${generated}/grpc_messages.cpp PROPERTIES COMPILE_OPTIONS -O0)
add_custom_target(grpc_headers DEPENDS ${outputs})
add_library(grpc_messages STATIC ${generated}/grpc_messages.cpp ${generated}/net/etcd/rpc.pb.cc)
add_dependencies(grpc_messages grpc_headers)
target_link_libraries(grpc_messages PUBLIC troupe_protobuf PRIVATE troupe_flags)
target_compile_options(grpc_messages PRIVATE -w)
add_library(grpc_stubs STATIC ${generated}/grpc_stubs.cpp)
target_link_libraries(grpc_stubs PUBLIC grpc_messages troupe_grpc PRIVATE troupe_flags)
target_compile_options(grpc_stubs PRIVATE -w -O0)

# clang-tidy needs the generated files that sources include.
add_custom_target(generated_includes)
add_dependencies(generated_includes grpc_headers)

# Compiles a C file without a C library. The macro names a file with the bytes of the binary, for `user` to include.
function(troupe_embed_program name source user macro)
  set(bytes ${generated}/${name}_program.inc)
  add_custom_command(OUTPUT ${bytes}
    COMMAND ${CMAKE_C_COMPILER} -std=gnu2x -Os -nostdlib -static -ffreestanding -fno-pie -no-pie -fno-stack-protector
            -fno-asynchronous-unwind-tables -fuse-ld=bfd -Wl,--build-id=none -s -o ${name}.bin
            -I${CMAKE_SOURCE_DIR} ${CMAKE_SOURCE_DIR}/${source}
    COMMAND ${CMAKE_COMMAND} -DFROM=${name}.bin -DTO=${bytes} -P ${CMAKE_CURRENT_LIST_DIR}/Bytes.cmake
    DEPENDS ${source} net/process/system_call.h ${CMAKE_CURRENT_LIST_DIR}/Bytes.cmake VERBATIM)
  add_custom_target(${name}_program DEPENDS ${bytes})
  add_dependencies(generated_includes ${name}_program)
  set_source_files_properties(${user} PROPERTIES
    COMPILE_DEFINITIONS "${macro}=\"${bytes}\"" OBJECT_DEPENDS ${bytes} SKIP_PRECOMPILE_HEADERS ON)
endfunction()
troupe_embed_program(pause actors/runtime/embedded/pause.c actors/runtime/embedded/pause.cpp TROUPE_PAUSE_PROGRAM)
troupe_embed_program(log_writer actors/runtime/embedded/container_log_writer.c
  actors/runtime/embedded/container_log_writer.cpp TROUPE_LOG_WRITER_PROGRAM)
troupe_embed_program(marker actors/kubelet/marker_process.c actors/kubelet/marker_process.cpp TROUPE_MARKER_PROGRAM)
troupe_embed_program(probe tools/doctor/probe.c tools/doctor/examine_pod_traffic.cpp TROUPE_PROBE_PROGRAM)

# The dashboard's pages.
find_program(NPM_PROGRAM npm)
if(NOT NPM_PROGRAM)
  message(STATUS "npm was not found, so the binary will have no dashboard")
  set(NPM_PROGRAM "")
endif()
set(dashboard ${CMAKE_SOURCE_DIR}/tools/dashboard)
file(GLOB_RECURSE pages CONFIGURE_DEPENDS ${dashboard}/src/* ${dashboard}/public/*)
set(dashboard_files ${CMAKE_BINARY_DIR}/tools/dashboard/files.cpp)
file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/tools/dashboard)
add_custom_command(OUTPUT ${dashboard_files}
  COMMAND Python3::Interpreter ${dashboard}/embed.py "${NPM_PROGRAM}" ${dashboard_files}
  DEPENDS ${dashboard}/embed.py ${dashboard}/index.html ${dashboard}/package.json ${dashboard}/package-lock.json
          ${dashboard}/vite.config.ts ${pages}
  COMMENT "Building the dashboard's pages" VERBATIM)

# The version.
set(build_type ${CMAKE_BUILD_TYPE})
if(TROUPE_SANITIZE)
  set(build_type "${TROUPE_SANITIZE} sanitized")
endif()
set_source_files_properties(tools/bench/machine.cpp actors/process/version.cpp PROPERTIES
  COMPILE_DEFINITIONS "TROUPE_VERSION=\"${PROJECT_VERSION}\";TROUPE_BUILD_TYPE=\"${build_type}\"")

# Every build looks up the commit. Its file is in no library, so that a new commit does not relink the tests.
set(commit_source ${generated}/commit.cpp)
add_custom_target(commit BYPRODUCTS ${commit_source}
  COMMAND ${CMAKE_COMMAND} -DFROM=${CMAKE_SOURCE_DIR} -DTO=${commit_source} -P ${CMAKE_CURRENT_LIST_DIR}/Commit.cmake
  COMMENT "Looking up the commit" VERBATIM)
set_source_files_properties(${commit_source} PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
