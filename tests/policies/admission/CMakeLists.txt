troupe_test(NAME policies_admission_test
  SOURCES amounts_test.cpp certificates_test.cpp chain_test.cpp default_class_test.cpp device_access_test.cpp limit_ranger_test.cpp
          namespace_lifecycle_test.cpp node_restriction_test.cpp node_taint_test.cpp pod_resize_test.cpp pod_security_test.cpp
          optional_plugins_test.cpp priority_test.cpp requester_test.cpp resource_quota_test.cpp runtime_class_test.cpp service_account_test.cpp
          storage_protection_test.cpp token_audience_test.cpp topology_labels_test.cpp
  LINKS policies_admission policies_defaulting)
