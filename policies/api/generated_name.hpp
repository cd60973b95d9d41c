#pragma once
#include "policies/text/encoding.hpp"
#include <string>

namespace troupe::api {

/// Returns consonants and digits, which cannot form words. `random` returns an unsigned number.
template <class Random> [[nodiscard]] std::string random_suffix(Random& random, std::size_t size = 5) {
  constexpr std::string_view alphabet = "bcdfghjklmnpqrstvwxz2456789";
  std::string out;
  for (std::size_t i = 0; i < size; ++i)
    out += alphabet[random() % alphabet.size()];
  return out;
}

/// Returns a name for `metadata.generateName`, of at most 63 bytes.
template <class Random> [[nodiscard]] std::string generate_name(std::string_view base, Random& random) {
  constexpr std::size_t base_max = 58;
  return std::string(text::first_bytes(base, base_max)) + random_suffix(random);
}

} // namespace troupe::api
