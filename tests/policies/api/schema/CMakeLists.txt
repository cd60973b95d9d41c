troupe_test(policies_schema_test DATA LINKS policies)
