troupe_test(NAME policies_cloud_test
  SOURCES balancer_test.cpp instance_test.cpp pod_routes_test.cpp protocol_test.cpp provider_url_test.cpp
  LINKS policies_cloud LABELS unit)
