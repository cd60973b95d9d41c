troupe_test(NAME policies_oci_test
  SOURCES app_armor_test.cpp capabilities_test.cpp cdi_test.cpp cgroup_test.cpp challenge_test.cpp handler_test.cpp identity_test.cpp image_test.cpp
  layer_test.cpp log_line_test.cpp
          log_rotation_test.cpp seccomp_test.cpp
          mounts_test.cpp platform_test.cpp pull_error_test.cpp reference_test.cpp registry_hosts_test.cpp registry_login_test.cpp registry_response_test.cpp spec_test.cpp
  LINKS policies_oci
  LABELS unit)
