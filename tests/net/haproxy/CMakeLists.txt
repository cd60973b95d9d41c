troupe_test(NAME net_haproxy_test
  SOURCES configuration_test.cpp daemon_test.cpp servers_test.cpp
  LINKS net_haproxy LABELS unit)
