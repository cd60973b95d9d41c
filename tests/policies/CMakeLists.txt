troupe_test(policies_test LINKS policies)
