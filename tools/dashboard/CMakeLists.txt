# The pages are built by npm, into a source of this library.
find_program(NPM_PROGRAM npm)
find_package(Python3 REQUIRED COMPONENTS Interpreter)
if(NOT NPM_PROGRAM)
  message(STATUS "npm is missing: the program gets no dashboard")
  set(NPM_PROGRAM "")
endif()
file(GLOB_RECURSE pages CONFIGURE_DEPENDS src/* public/*)
set(made ${CMAKE_CURRENT_BINARY_DIR}/files.cpp)
add_custom_command(OUTPUT ${made}
  COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/embed.py "${NPM_PROGRAM}" ${made}
  DEPENDS embed.py index.html package.json package-lock.json vite.config.ts ${pages}
  COMMENT "Building the dashboard's pages" VERBATIM)

troupe_library(NAME tools_dashboard PCH glue SOURCES site.cpp APART ${made} LINKS net_http PRIVATE_LINKS net_certificates)
