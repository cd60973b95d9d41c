troupe_test(tools_dashboard_test LINKS tools LABELS integration)
