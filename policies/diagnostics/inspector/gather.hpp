#pragma once
#include "policies/diagnostics/inspector/sample.hpp"
#include "policies/diagnostics/inspector/target.hpp"
#include "policies/diagnostics/inspector/why.hpp"
#include "policies/framework/tracing/steps.hpp"
#include <compare>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <tl/expected.hpp>
#include <utility>
#include <vector>

namespace troupe::policies::inspection {

/// A read of the API: an object, or a list if there is no name.
struct reading {
  const schema::descriptor* type = nullptr;
  std::string ns, name;
  std::string labels, fields; ///< selectors of a list
  std::size_t limit = 0;      ///< of a list; 0: none
  auto operator<=>(const reading&) const = default;
};

/// The options of its query: "labelSelector", "fieldSelector", "limit".
[[nodiscard]] std::map<std::string, std::string> query_of(const reading& r);

struct read_error {
  int code = 0; ///< HTTP status; 0: there was no answer
  std::string message;
  std::string reason = {}; ///< as in a Status, where it is known
};
/// The one object, or the items of a list.
using read_answer = tl::expected<std::vector<api::json::object>, read_error>;

/// What has been read to tell about an object, and what is missing yet.
class notebook {
public:
  void learn(const reading& r, read_answer a);
  /// The actors of the nodes; nothing if the asker may not see them.
  void learn(std::optional<std::vector<node_sample>> nodes);

  /// What was looked up without being there. The second is about actors. Both are forgotten by it.
  struct gaps {
    std::vector<reading> reads;
    bool actors = false;
    [[nodiscard]] bool empty() const noexcept { return reads.empty() && !actors; }
  };
  [[nodiscard]] gaps take_gaps() { return std::exchange(gaps_, {}); }

  /// Null if it is not known yet.
  [[nodiscard]] const read_answer* find(const reading& r);
  /// Whether a supervisor has a controller of that name. Nothing if that is unknown, for example because a node that
  /// may run controllers did not respond.
  [[nodiscard]] std::optional<bool> runs(const std::string& label);
  /// Explains why no node runs the component that the object waits for.
  [[nodiscard]] std::optional<reason> outage(const api::json::object& object);

private:
  std::map<reading, read_answer> answers_;
  bool actors_requested_ = false;
  std::optional<std::vector<node_sample>> nodes_;
  gaps gaps_;
};

/// The object and what tells about it: its events, its node, what it owns, and the same of what it owns. Works with
/// what the notebook has: call it again with the gaps filled until there are none. The error is that of reading the
/// object.
[[nodiscard]] tl::expected<evidence, read_error> gather(const target& of, const std::string& ns, notebook& notes);

/// All objects and events of the evidence.
struct cast_of_objects {
  std::vector<api::json::object> objects, events;
};
[[nodiscard]] cast_of_objects flatten(const evidence& e);

/// Stands for an object that is gone: its kind and name.
[[nodiscard]] api::json::object trace_of(const target& gone, const std::string& ns);

/// What the nodes have noted of the objects, from their answers as `read_steps` takes them.
[[nodiscard]] noted_ways read_ways(const api::json::object& answers, const std::vector<api::json::object>& objects);

} // namespace troupe::policies::inspection
