troupe_test(tools_image_test ACTORS LINKS tools LABELS integration)
