# The first process of pods, linked into the program.
set(pause_program ${CMAKE_CURRENT_BINARY_DIR}/pause_program.inc)
add_custom_command(OUTPUT ${pause_program}
  COMMAND ${CMAKE_C_COMPILER} -Os -nostdlib -static -ffreestanding -fno-pie -no-pie -fno-stack-protector
          -fno-asynchronous-unwind-tables -fuse-ld=bfd -Wl,--build-id=none -s -o pause.bin
          ${CMAKE_CURRENT_SOURCE_DIR}/pause/pause.c
  COMMAND ${CMAKE_COMMAND} -DFROM=pause.bin -DTO=${pause_program} -P ${PROJECT_SOURCE_DIR}/tools/cmake/Bytes.cmake
  DEPENDS pause/pause.c ${PROJECT_SOURCE_DIR}/tools/cmake/Bytes.cmake VERBATIM)
set_source_files_properties(pause.cpp PROPERTIES
  COMPILE_DEFINITIONS "TROUPE_PAUSE_PROGRAM=\"${pause_program}\"" OBJECT_DEPENDS ${pause_program}
  SKIP_PRECOMPILE_HEADERS ON)

find_package(LibArchive REQUIRED)
troupe_library(NAME actors_runtime PCH glue
  SOURCES *
  APART pause.cpp
  LINKS actors_base actors_metrics actors_streams policies_documents policies_metrics policies_oci net_cni net_owned net_process net_registry net_asio
  PRIVATE_LINKS net_netlink net_nftables policies_network LibArchive::LibArchive OpenSSL::Crypto ZLIB::ZLIB isal)
