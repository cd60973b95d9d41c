troupe_test(NAME policies_metrics_test
  SOURCES api_objects_test.cpp control_group_test.cpp cpu_rates_test.cpp exposition_test.cpp machine_test.cpp
          history_test.cpp node_pages_test.cpp summary_test.cpp wall_clock_test.cpp
  LINKS policies_metrics
  LABELS unit)
