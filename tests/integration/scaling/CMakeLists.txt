# Integration, because CPU times and the memory cap need the release build without sanitizers.
troupe_test(policies_scaling_test LINKS net_adapters LABELS integration)
