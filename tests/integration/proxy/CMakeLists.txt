troupe_test(integration_proxy_test ACTORS LINKS actors LABELS integration)
