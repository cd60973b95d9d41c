troupe_test(NAME policies_dra_test
  SOURCES allocator_test.cpp claim_test.cpp device_selector_test.cpp held_claim_test.cpp inventory_test.cpp request_test.cpp
  LINKS policies_dra LABELS unit)
