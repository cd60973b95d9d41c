#pragma once
#include "policies/framework/tunable.hpp"
#include <map>
#include <string>
#include <vector>

namespace troupe::policies::chaos {

/// Lowers the `tunable` limits of this thread for as long as it exists. A value depends only on the seed and the
/// limit's name, so a new limit does not change the others.
class tiny_limits final : limit_source {
public:
  explicit tiny_limits(std::uint64_t seed);
  ~tiny_limits() override;
  tiny_limits(const tiny_limits&) = delete;
  tiny_limits& operator=(const tiny_limits&) = delete;

  /// Returns "name=value" for each limit that was used and lowered.
  [[nodiscard]] std::vector<std::string> lowered() const;

private:
  std::uint64_t choose(std::string_view name, std::uint64_t usual, std::uint64_t least) override;

  std::uint64_t seed_;
  limit_source* previous_;
  std::map<std::string, std::uint64_t, std::less<>> lowered_;
};

} // namespace troupe::policies::chaos
