troupe_test(NAME policies_inspection_test
  SOURCES actor_names_test.cpp checks_test.cpp follow_test.cpp gather_test.cpp latency_test.cpp rates_test.cpp redact_test.cpp sample_test.cpp steps_test.cpp store_test.cpp taint_trouble_test.cpp target_test.cpp tree_test.cpp webhook_trouble_test.cpp
  APART syncs_test.cpp table_test.cpp why_test.cpp
  LINKS policies_inspection)
