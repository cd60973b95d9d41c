troupe_test(NAME net_certificates_test PCH pure
  SOURCES base64_test.cpp certificate_test.cpp digest_test.cpp files_test.cpp issuing_test.cpp jwt_test.cpp key_pair_test.cpp key_test.cpp published_keys_test.cpp random_test.cpp
          signing_request_test.cpp
  LINKS net_certificates
  LABELS unit)
