#pragma once
#include "policies/api/json.hpp"
#include "policies/api/time.hpp"
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace troupe::policies::inspection {

/// What components note of an object while it happens.
enum class stage : std::uint8_t {
  created,    ///< the API server has written it for the first time; detail: for whom
  written,    ///< the API server has written a change; detail: which, and for whom
  removed,    ///< the API server has taken it away; detail: for whom
  committed,  ///< the store has it
  bound,      ///< the store has it with its node, which is the detail
  told,       ///< a watch cache has heard of it
  reconciled, ///< a controller has looked at it; detail: what it does about it, empty for nothing
  scheduled,  ///< the scheduler has chosen the node that is the detail
  seen,       ///< the kubelet of the node that is the detail has begun with it
  ready,      ///< its kubelet finds it ready
  reported    ///< a component says so; detail: an event's reason and message
};

struct noted_step {
  api::time_point at;
  stage what = stage::reported;
  std::int64_t revision = 0; ///< of the store, that the step is about; 0: of none
  std::string who;           ///< component
  std::string detail;
  std::string node;          ///< Where it happened
  bool operator==(const noted_step&) const = default;
};

/// An API server notes a commit by another node's store member with this prefix and the ID of that process as `who`.
inline constexpr std::string_view remote_store_prefix = "store@";

[[nodiscard]] api::json::object document(const noted_step& s);
/// The steps of an object that is called `object` in the answers of all nodes, `{"nodes": [{"name", "steps": […]}]}`.
[[nodiscard]] std::vector<noted_step> read_steps(const api::json::object& answers, std::string_view object);

/// In the order in which they have happened, without what an earlier object of the same name went through. Who hears of
/// a revision may note that before the API server has its answer: it was written and committed by then all the same.
[[nodiscard]] std::vector<noted_step> ordered(std::vector<noted_step> steps);

/// "committed as revision 17"
[[nodiscard]] std::string text_of(const noted_step& s);

/// What was noted, by the name of the object: "pod/web-1".
using noted_ways = std::map<std::string, std::vector<noted_step>, std::less<>>;

} // namespace troupe::policies::inspection
