troupe_library(NAME policies_oci
  SOURCES app_armor.cpp capabilities.cpp cdi.cpp cgroup.cpp challenge.cpp handler.cpp identity.cpp image.cpp layer.cpp log_line.cpp
          log_rotation.cpp seccomp.cpp
          mounts.cpp platform.cpp pull_error.cpp reference.cpp registry_login.cpp registry_response.cpp spec.cpp
  APART registry_hosts.cpp
  LINKS policies_api Boost::json fmt::fmt
  PRIVATE_LINKS policies_schema)
