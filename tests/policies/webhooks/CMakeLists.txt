troupe_test(NAME policies_webhooks_test
  SOURCES admission_request_test.cpp expression_test.cpp request_match_test.cpp admission_review_test.cpp match_conditions_test.cpp patch_failure_test.cpp webhook_test.cpp
  LINKS policies_webhooks)
