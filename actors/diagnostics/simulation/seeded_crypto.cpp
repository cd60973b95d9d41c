#include "actors/diagnostics/simulation/seeded_crypto.hpp"
#include "policies/framework/invariant.hpp"
#include <openssl/rand.h>

namespace troupe::actors::simulation {

namespace {

thread_local policies::chaos::chance* crypto_random = nullptr;

// A provider would replace the generator of all threads, and only before its first use.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

int seeded_bytes(unsigned char* out, int count) {
  if (crypto_random == nullptr) return RAND_OpenSSL()->bytes(out, count);
  for (int i = 0; i < count; ++i)
    out[i] = static_cast<unsigned char>(crypto_random->next());
  return 1;
}

bool install_generator() {
  static RAND_METHOD method = *RAND_OpenSSL();
  method.bytes = method.pseudorand = seeded_bytes;
  return RAND_set_rand_method(&method) == 1;
}

#pragma GCC diagnostic pop

} // namespace

seeded_crypto::seeded_crypto(std::uint64_t seed) : random_(seed) {
  static const bool installed = install_generator();
  invariant(installed, "OpenSSL accepts the simulation's random generator");
  crypto_random = &random_;
}

seeded_crypto::~seeded_crypto() { crypto_random = nullptr; }

void seeded_crypto::reseed(std::uint64_t seed) {
  random_ = policies::chaos::chance(seed);
  crypto_random = &random_;
}

} // namespace troupe::actors::simulation
