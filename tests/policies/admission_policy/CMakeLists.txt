troupe_test(NAME policies_admission_policy_test
  SOURCES evaluation_test.cpp mutating_test.cpp parameters_test.cpp policy_test.cpp type_check_test.cpp validating_test.cpp
  LINKS policies_admission_policy)
