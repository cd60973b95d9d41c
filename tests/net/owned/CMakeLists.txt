troupe_test(NAME net_owned_test SOURCES directory_test.cpp process_test.cpp LINKS net_owned LABELS unit)
