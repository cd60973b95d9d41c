#pragma once
#include "policies/diagnostics/inspector/sample.hpp"
#include "policies/diagnostics/inspector/target.hpp"
#include "policies/diagnostics/why/why.hpp"
#include <compare>
#include <deque>
#include <map>
#include <tl/expected.hpp>

namespace troupe::policies::inspection {

/// A read of the API: an object, or a list if there is no name.
struct reading {
  const schema::descriptor* type = nullptr;
  std::string ns, name;
  std::string labels, fields; ///< selectors of a list
  std::size_t limit = 0;      ///< of a list; 0: none
  bool prefetch = false;      ///< The list is complete, and answers all later reads of the type in its namespaces.
  auto operator<=>(const reading&) const = default;
};

/// The options of its query: "labelSelector", "fieldSelector", "limit".
[[nodiscard]] std::map<std::string, std::string> query_of(const reading& r);

[[nodiscard]] reading events_about(std::string ns, std::string_view uid);
/// Lists the objects of all namespaces that have this name.
[[nodiscard]] reading named_anywhere(const schema::descriptor* type, std::string_view name);

struct read_error {
  int code = 0; ///< HTTP status; 0: there was no answer
  std::string message;
  std::string reason = {}; ///< as in a Status, where it is known
};
/// The one object, or the items of a list.
using read_answer = tl::expected<std::vector<api::json::object>, read_error>;

inline constexpr std::size_t log_lines_max = 100, log_bytes_max = 65536;

/// A read of something that nodes know and the store does not.
struct node_query {
  enum class topic : std::uint8_t {
    health,     ///< The response of `problems_path`
    listeners,  ///< The page /listeners of the kubelet on `node`
    log,        ///< `{"text": ...}` with the last `tail_lines` lines of a container's log, with timestamps
    failures,   ///< The response of `failures_path` for `pod`, for `ns` or for the cluster
    throttling, ///< The page /throttling of the kubelet on `node`
  };
  topic about = topic::health;
  std::string node = {}, ns = {}, pod = {}, container = {};
  bool previous = false;
  std::size_t tail_lines = log_lines_max;
  auto operator<=>(const node_query&) const = default;
};
using node_response = tl::expected<api::json::object, read_error>;

/// What has been read to tell about an object, and what is missing yet.
class notebook {
public:
  void learn(const node_query& query, node_response response) { from_nodes_.emplace(query, std::move(response)); }
  void learn(const reading& r, read_answer a);
  /// The actors of the nodes; nothing if the asker may not see them.
  void learn(std::optional<std::vector<node_sample>> nodes);

  /// What was looked up without being there. `take_gaps` resets them.
  struct gaps {
    std::vector<reading> reads;
    bool actors = false;
    std::set<node_query> queries;
    [[nodiscard]] bool empty() const noexcept { return reads.empty() && !actors && queries.empty(); }
  };
  [[nodiscard]] gaps take_gaps() { return std::exchange(gaps_, {}); }

  /// Null if it is not known yet.
  [[nodiscard]] const read_answer* find(const reading& r);
  [[nodiscard]] const node_response* query(const node_query& wanted);
  [[nodiscard]] bool knows(const node_query& wanted) const { return from_nodes_.contains(wanted); }
  /// Whether a lookup has failed since `take_gaps`, so that results are preliminary.
  [[nodiscard]] bool has_gaps() const noexcept { return !gaps_.empty(); }
  /// Returns the objects of a list that have this owner.
  [[nodiscard]] std::vector<api::json::object> owned(const reading& list, std::string_view uid);

  /// Like `find_type`, but also knows custom resources. Null while their definitions are not known yet.
  [[nodiscard]] const schema::descriptor* type(std::string_view name);
  /// The error says why the definitions could not be read.
  [[nodiscard]] tl::expected<std::vector<const schema::descriptor*>, read_error> custom_types();

  /// Whether a supervisor has a controller of that name. Nothing if that is unknown, for example because a node that
  /// may run controllers did not respond.
  [[nodiscard]] std::optional<bool> runs(const std::string& label);
  /// Explains why no node runs the component that the object waits for.
  [[nodiscard]] std::optional<conclusion> outage(const api::json::object& object);

private:
  void index(const reading& list, const std::vector<api::json::object>& items);
  [[nodiscard]] const read_answer* from_prefetched(const reading& r);

  std::map<reading, read_answer> answers_;
  std::map<reading, std::multimap<std::string_view, const api::json::object*>> by_owner_;
  std::deque<schema::descriptor> custom_types_;
  std::map<node_query, node_response> from_nodes_;
  bool actors_requested_ = false;
  std::optional<std::vector<node_sample>> nodes_;
  gaps gaps_;
};

} // namespace troupe::policies::inspection
