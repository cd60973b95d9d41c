troupe_test(NAME policies_authentication_test
  SOURCES issuer_configuration_test.cpp issuer_test.cpp reviews_test.cpp
  LINKS policies_authentication)
