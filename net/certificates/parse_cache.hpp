#pragma once
#include "net/certificates/key.hpp"
#include <map>

struct x509_st;

namespace troupe::net::certificates {

/// While this object exists, its thread parses each certificate and private key only once. OpenSSL 3.0 needs up to a
/// millisecond for each. The cache is unbounded and keeps private keys, so only the simulation uses it.
struct parse_cache {
  parse_cache() { current = this; }
  ~parse_cache() { current = nullptr; }
  parse_cache(const parse_cache&) = delete;
  parse_cache& operator=(const parse_cache&) = delete;

  static inline thread_local parse_cache* current = nullptr;
  std::map<std::string, key> keys;
  std::map<std::string, std::shared_ptr<x509_st>> certificates;
};

} // namespace troupe::net::certificates
