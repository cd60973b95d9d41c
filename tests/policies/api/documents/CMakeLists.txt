troupe_test(policies_documents_test LINKS policies)
add_test(NAME policies_documents_nightly COMMAND policies_documents_test --gtest_filter=forms.*)
set_tests_properties(policies_documents_nightly PROPERTIES LABELS nightly TIMEOUT 3600 ENVIRONMENT "TROUPE_SEEDS=5000000")
