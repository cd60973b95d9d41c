troupe_test(NAME net_registry_test
  SOURCES blob_test.cpp fallback_test.cpp hosts_test.cpp repository_test.cpp
  LINKS net_registry net_certificates net_test_loopback support_registry
  LABELS unit)
