troupe_test(integration_crash_test ACTORS LINKS actors LABELS integration TIMEOUT 3600)
