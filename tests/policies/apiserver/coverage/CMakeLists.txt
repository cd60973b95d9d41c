troupe_test(policies_coverage_test DATA LINKS policies)
