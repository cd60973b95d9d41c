troupe_test(tools_store_test ACTORS LINKS tools LABELS integration)
