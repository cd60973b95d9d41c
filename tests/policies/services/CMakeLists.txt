troupe_test(NAME policies_services_test
  SOURCES address_span_test.cpp address_test.cpp backends_test.cpp balanced_service_test.cpp dns_answer_test.cpp dns_index_test.cpp outlying_addresses_test.cpp reserved_addresses_test.cpp route_table_test.cpp
  APART routes_test.cpp
  LINKS policies_services LABELS unit)
