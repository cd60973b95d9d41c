# Integration, because CPU times and the memory cap need the release build without sanitizers.
troupe_test(policies_scaling_test LINKS net_adapters LABELS integration)
troupe_nightly_test(policies_scaling policies_scaling_test FILTER *
  ENVIRONMENT TROUPE_LISTS=. TIMEOUT 14400)
