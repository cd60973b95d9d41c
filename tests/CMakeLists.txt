# Each label has a target, so that tests/run builds only the tests that it runs.
foreach(label unit actor simulation integration threaded)
  add_custom_target(tests_${label})
endforeach()
# `tests/run thread` builds these programs with the tsan preset. The others are single-threaded, or use only the
# threads of CAF, which Debian ships without instrumentation.
set(TROUPE_THREADED
  net_asio_test net_discovery_test net_http_test net_link_test net_process_test net_rpc_test net_streams_test
  net_tls_test storage_log_test)

file(GLOB_RECURSE TROUPE_TEST_LISTS CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt)
foreach(list ${TROUPE_TEST_LISTS})
  cmake_path(GET list PARENT_PATH directory)
  add_subdirectory(${directory})
endforeach()
