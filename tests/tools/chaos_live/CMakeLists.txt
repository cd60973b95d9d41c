troupe_test(NAME tools_chaos_live_test PCH pure
  SOURCES bystanders_test.cpp containers_test.cpp evidence_test.cpp faults_test.cpp given_test.cpp layout_test.cpp
          leaders_test.cpp past_test.cpp rest_test.cpp state_test.cpp status_test.cpp watch_record_test.cpp
  LINKS tools_chaos_live policies_chaos fmt::fmt
  LABELS actor)
