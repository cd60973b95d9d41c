troupe_test(policies_cel_test LINKS policies)
troupe_nightly_test(policies_cel policies_cel_test FILTER cel_mutation.*
  ENVIRONMENT TROUPE_SEEDS=500000 TIMEOUT 3600)
