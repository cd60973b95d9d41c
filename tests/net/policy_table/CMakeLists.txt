troupe_test(NAME net_policy_table_test SOURCES commands_test.cpp LINKS net_nftables net_policy_table LABELS unit)
