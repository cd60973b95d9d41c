troupe_library(NAME policies_services
  SOURCES address.cpp address_span.cpp backends.cpp balanced_service.cpp dns_answer.cpp dns_index.cpp outlying_addresses.cpp reserved_addresses.cpp
          route_table.cpp routes.cpp
  LINKS policies_api
  PRIVATE_LINKS policies_validation)
