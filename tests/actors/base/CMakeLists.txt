troupe_test(NAME actors_base_test PCH actor
  SOURCES base_test.cpp burst_test.cpp caller_thread_test.cpp deadlines_test.cpp envelope_test.cpp insight_test.cpp
          step_board_test.cpp task_test.cpp
  APART scheduling_test.cpp vitals_test.cpp
  LINKS actors_base policies_inspection
  LABELS actor)
