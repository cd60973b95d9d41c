troupe_test(integration_runtime_test ACTORS LINKS actors LABELS integration)
