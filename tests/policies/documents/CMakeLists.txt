troupe_test(NAME policies_documents_test ALONE
  SOURCES cause_test.cpp document_test.cpp encoding_test.cpp fault_test.cpp forms_test.cpp words_test.cpp yaml_writer_test.cpp
  LINKS policies_documents fmt::fmt)
add_test(NAME policies_documents_nightly COMMAND policies_documents_test --gtest_filter=forms.*)
set_tests_properties(policies_documents_nightly PROPERTIES LABELS nightly TIMEOUT 3600 ENVIRONMENT "TROUPE_SEEDS=5000000")
