troupe_library(NAME net_certificates PCH pure
  SOURCES base64.cpp certificate.cpp digest.cpp files.cpp issuing.cpp jwt.cpp key.cpp key_pair.cpp published_keys.cpp random.cpp signing_request.cpp
  LINKS Boost::json
  PRIVATE_LINKS OpenSSL::Crypto fmt::fmt)
