troupe_test(NAME policies_ingress_test
  SOURCES access_annotations_test.cpp served_test.cpp service_lookup_test.cpp status_addresses_test.cpp translation_test.cpp
  LINKS policies_ingress LABELS unit)
