troupe_test(NAME policies_ingress_test
  SOURCES served_test.cpp status_addresses_test.cpp translation_test.cpp
  LINKS policies_ingress LABELS unit)
