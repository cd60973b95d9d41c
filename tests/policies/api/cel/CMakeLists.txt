troupe_test(policies_cel_test LINKS policies)
