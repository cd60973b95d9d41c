#pragma once
#include "policies/api/time.hpp"
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace troupe::policies::node {

/// Which images a node removes when its disk fills up: those that no container uses, the longest unused first.
class image_gc {
public:
  struct image {
    std::string id;
    std::uint64_t size_bytes = 0;
  };
  /// `used`: ids of images of containers.
  void see(const std::vector<image>& all, const std::set<std::string>& used, api::time_point now);
  /// Images whose removal frees that many bytes, or as many as there are. Those that came in the last minutes stay: a
  /// pod may be about to use them. The images of the first list have an unknown age, which is old if it is `urgent`.
  [[nodiscard]] std::vector<image> choose(std::uint64_t bytes, api::time_point now, bool urgent = false) const;

private:
  struct entry {
    std::uint64_t size_bytes = 0;
    api::time_point first_seen{}, last_used{};
    bool in_use = false, was_in_first_list = false;
  };
  std::map<std::string, entry> images_;
  bool has_listed_ = false;
};

} // namespace troupe::policies::node
