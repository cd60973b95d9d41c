troupe_test(policies_documents_test LINKS policies)
troupe_nightly_test(policies_documents policies_documents_test FILTER forms.*
  ENVIRONMENT TROUPE_SEEDS=5000000 TIMEOUT 3600)
