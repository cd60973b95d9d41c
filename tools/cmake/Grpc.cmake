# Messages and stubs made from a description of gRPC services. They are not ours to warn about.
include_guard()
find_program(PROTOC protoc REQUIRED)
find_program(GRPC_CPP_PLUGIN grpc_cpp_plugin REQUIRED)
# pkg-config needs most of a minute for what gRPC could ever depend on.
file(GLOB abseil /usr/lib/${CMAKE_LIBRARY_ARCHITECTURE}/libabsl_*.a)
list(TRANSFORM abseil REPLACE ".*/lib(.*)\\.a" "\\1")
add_library(troupe_grpc INTERFACE)
troupe_link_archives(troupe_grpc ARCHIVES grpc++ grpc gpr absl_synchronization
                     MORE_ARCHIVES upb address_sorting ${abseil} NEEDING cares re2 ssl crypto z)
add_library(troupe_protobuf INTERFACE)
troupe_link_archives(troupe_protobuf ARCHIVES protobuf-lite)

# troupe_grpc(net_x file.proto) makes net_x_rpc, the messages, and net_x_stubs, the services.
function(troupe_grpc name file)
  file(RELATIVE_PATH folder ${CMAKE_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  get_filename_component(base ${file} NAME_WE)
  set(generated ${CMAKE_BINARY_DIR}/generated/${name})
  file(MAKE_DIRECTORY ${generated})
  set(messages ${generated}/${folder}/${base}.pb)
  set(stubs ${generated}/${folder}/${base}.grpc.pb)
  add_custom_command(
    OUTPUT ${messages}.cc ${messages}.h ${stubs}.cc ${stubs}.h
    COMMAND ${PROTOC} -I ${CMAKE_SOURCE_DIR} --cpp_out=${generated} --grpc_out=${generated}
            --plugin=protoc-gen-grpc=${GRPC_CPP_PLUGIN} ${folder}/${file}
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}
    DEPENDS ${file})
  add_library(${name}_rpc STATIC ${messages}.cc)
  add_library(${name}_stubs STATIC ${stubs}.cc)
  foreach(target ${name}_rpc ${name}_stubs)
    target_include_directories(${target} SYSTEM PUBLIC ${generated})
    target_link_libraries(${target} PRIVATE troupe_flags)
    target_compile_options(${target} PRIVATE -w)
  endforeach()
  # They only pass calls on.
  target_compile_options(${name}_stubs PRIVATE -O0)
  target_link_libraries(${name}_rpc PUBLIC troupe_protobuf)
  target_link_libraries(${name}_stubs PUBLIC ${name}_rpc troupe_grpc)
  add_dependencies(${name}_stubs ${name}_rpc)
endfunction()
