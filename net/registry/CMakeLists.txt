troupe_library(NAME net_registry PCH pure
  SOURCES digest.cpp hosts.cpp repository.cpp blob.cpp
  LINKS net_curl net_http net_tls policies_oci
  PRIVATE_LINKS net_certificates OpenSSL::Crypto Boost::json fmt::fmt)
