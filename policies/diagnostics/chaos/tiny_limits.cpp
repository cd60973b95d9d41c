#include "policies/diagnostics/chaos/tiny_limits.hpp"
#include "policies/diagnostics/chaos/chance.hpp"
#include <fmt/format.h>

namespace troupe::policies::chaos {

tiny_limits::tiny_limits(std::uint64_t seed) : seed_(seed), previous_(installed) { installed = this; }

tiny_limits::~tiny_limits() { installed = previous_; }

std::uint64_t tiny_limits::choose(std::string_view name, std::uint64_t usual, std::uint64_t least) {
  chance random(seed_);
  for (const unsigned char letter : name)
    random = chance(random.next() ^ letter);
  // Some limits keep their value, because a tiny buffer overflows only if the batches that reach it are large.
  if (random.percent(30)) return usual;
  const auto value = random.between(least, least * 4);
  if (value >= usual) return usual;
  if (!lowered_.contains(name)) lowered_.emplace(name, value);
  return value;
}

std::vector<std::string> tiny_limits::lowered() const {
  std::vector<std::string> out;
  out.reserve(lowered_.size());
  for (const auto& [name, value] : lowered_)
    out.push_back(fmt::format("{}={}", name, value));
  return out;
}

} // namespace troupe::policies::chaos
