add_subdirectory(client)
add_subdirectory(describe)
add_subdirectory(program)

find_package(LibArchive REQUIRED)
troupe_library(NAME tools_kubectl PCH glue
  SOURCES *
  LINKS tools_kubectl_client
  PRIVATE_LINKS net_spdy net_websocket tools_kubectl_describe LibArchive::LibArchive)
