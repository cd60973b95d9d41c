troupe_test(integration_network_test ACTORS LINKS actors LABELS integration)
