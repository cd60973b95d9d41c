troupe_test(tools_troupe_test ACTORS LINKS tools LABELS integration)
