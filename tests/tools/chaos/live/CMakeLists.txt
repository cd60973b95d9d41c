troupe_test(tools_chaos_live_test LINKS tools LABELS actor)
