pkg_check_modules(CURL REQUIRED IMPORTED_TARGET GLOBAL libcurl>=7.87)
troupe_library(NAME net_curl PCH pure
  SOURCES *
  LINKS net_http net_tls
  PRIVATE_LINKS net_asio PkgConfig::CURL OpenSSL::SSL OpenSSL::Crypto fmt::fmt)
