troupe_test(NAME net_curl_test PCH pure
  SOURCES client_test.cpp proxy_test.cpp url_test.cpp
  LINKS net_curl net_test_loopback
  LABELS unit)
