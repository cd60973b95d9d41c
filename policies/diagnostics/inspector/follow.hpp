#pragma once
#include "policies/api/json.hpp"
#include "policies/framework/tracing/steps.hpp"
#include <cstddef>
#include <span>
#include <string>
#include <vector>

namespace troupe::policies::inspection {

/// A station on the way of an object through the cluster.
struct station {
  api::time_point at;
  std::string object; ///< "pod/web-1"
  std::string who;    ///< the component, as far as it is known
  std::string what;
  bool coarse = false; ///< known to the second only
  std::string node;    ///< Where it happened; empty if that is unknown
  std::string from{};  ///< The other node whose message caused it, as `origin_of` returns it
  bool operator==(const station&) const = default;
};

/// The way of objects, oldest first: what components have noted, and for the time before that what the objects and the
/// events about them tell (written, changed by managed fields, conditions reached, containers started).
[[nodiscard]] std::vector<station> follow(const std::vector<api::json::object>& objects,
                                          const std::vector<api::json::object>& events, const noted_ways& noted = {});

[[nodiscard]] api::json::object document(const station& s);
/// TIME, AFTER (since the station before; ? where a time is too coarse to tell), OBJECT, WHO, NODE, WHAT
[[nodiscard]] std::vector<std::vector<std::string>> follow_table(const std::vector<station>& all);

/// Returns the other node whose message caused `steps[index]`, given the ordered steps of one object. If several API
/// servers may have sent it, their names are separated by commas. Empty if the cause was local or is unknown.
[[nodiscard]] std::string origin_of(std::span<const noted_step> steps, std::size_t index);

} // namespace troupe::policies::inspection
