troupe_test(NAME policies_load_balancer_test
  SOURCES address_book_test.cpp address_election_test.cpp address_pool_test.cpp announcements_test.cpp
  LINKS policies_load_balancer LABELS unit)
