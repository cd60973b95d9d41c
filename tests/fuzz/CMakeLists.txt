troupe_test(fuzz_targets_test SOURCES http_targets.cpp targets.cpp targets_test.cpp EXTRA tests/net/http/loopback.cpp
  LINKS net policies)

if(TROUPE_SANITIZE MATCHES "fuzzer")
  add_executable(troupe_fuzzer fuzzer.cpp http_targets.cpp targets.cpp ../net/http/loopback.cpp)
  target_link_libraries(troupe_fuzzer PRIVATE net policies)
  target_link_options(troupe_fuzzer PRIVATE -fsanitize=fuzzer)
  troupe_compile_as(troupe_fuzzer pure_test)
endif()
