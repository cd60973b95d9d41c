troupe_test(tools_inspect_test LINKS tools LABELS integration)
