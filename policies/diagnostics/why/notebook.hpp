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
  /// Only a caller that can reach the kubelets is asked for listeners.
  explicit notebook(bool reaches_kubelets = false) : reaches_kubelets_(reaches_kubelets) {}

  /// `by_pod` is the kubelet's page /listeners, or empty if that could not be read.
  void learn_listeners(const std::string& node, api::json::object by_pod) { listeners_[node] = std::move(by_pod); }
  void learn(const reading& r, read_answer a);
  /// The actors of the nodes; nothing if the asker may not see them.
  void learn(std::optional<std::vector<node_sample>> nodes);

  /// What was looked up without being there. `take_gaps` resets them.
  struct gaps {
    std::vector<reading> reads;
    bool actors = false;
    std::set<std::string> listeners; ///< Node names
    [[nodiscard]] bool empty() const noexcept { return reads.empty() && !actors && listeners.empty(); }
  };
  [[nodiscard]] gaps take_gaps() { return std::exchange(gaps_, {}); }

  /// Null if it is not known yet.
  [[nodiscard]] const read_answer* find(const reading& r);
  /// Returns the objects of a list that have this owner.
  [[nodiscard]] std::vector<api::json::object> owned(const reading& list, std::string_view uid);

  /// Like `find_type`, but also knows custom resources. Null while their definitions are not known yet.
  [[nodiscard]] const schema::descriptor* type(std::string_view name);
  /// The error says why the definitions could not be read.
  [[nodiscard]] tl::expected<std::vector<const schema::descriptor*>, read_error> custom_types();

  /// Returns the TCP addresses that the pod listens on, if they are known.
  [[nodiscard]] std::optional<std::vector<std::string>> listeners_of(corev1::pod pod);
  /// Whether a supervisor has a controller of that name. Nothing if that is unknown, for example because a node that
  /// may run controllers did not respond.
  [[nodiscard]] std::optional<bool> runs(const std::string& label);
  /// Explains why no node runs the component that the object waits for.
  [[nodiscard]] std::optional<reason> outage(const api::json::object& object);

private:
  void index(const reading& list, const std::vector<api::json::object>& items);
  [[nodiscard]] const read_answer* from_prefetched(const reading& r);

  std::map<reading, read_answer> answers_;
  std::map<reading, std::multimap<std::string_view, const api::json::object*>> by_owner_;
  std::deque<schema::descriptor> custom_types_;
  bool reaches_kubelets_;
  std::map<std::string, api::json::object> listeners_;
  bool actors_requested_ = false;
  std::optional<std::vector<node_sample>> nodes_;
  gaps gaps_;
};

} // namespace troupe::policies::inspection
