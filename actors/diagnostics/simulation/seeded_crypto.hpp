#pragma once
#include "net/certificates/parse_cache.hpp"
#include "policies/diagnostics/chaos/chance.hpp"

namespace troupe::actors::simulation {

/// While this object exists, OpenSSL draws this thread's random numbers from a seed. Keys and signatures are then equal
/// in every run, and not secret. Other threads are not affected.
class seeded_crypto {
public:
  explicit seeded_crypto(std::uint64_t seed);
  ~seeded_crypto();
  seeded_crypto(const seeded_crypto&) = delete;
  seeded_crypto& operator=(const seeded_crypto&) = delete;

  /// Makes the next numbers independent of how many OpenSSL has drawn, for example to initialize itself.
  void reseed(std::uint64_t seed);

private:
  policies::chaos::chance random_;
  net::certificates::parse_cache parsed_;
};

} // namespace troupe::actors::simulation
