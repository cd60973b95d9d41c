troupe_test(NAME net_lan_test SOURCES frames_test.cpp interfaces_test.cpp relay_test.cpp LINKS net_lan LABELS unit)
