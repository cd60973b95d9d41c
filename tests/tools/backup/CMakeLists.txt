troupe_test(tools_backup_test ACTORS LINKS tools LABELS integration)
