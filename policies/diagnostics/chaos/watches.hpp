#pragma once
#include "policies/api/json.hpp"
#include "policies/diagnostics/chaos/history.hpp"
#include <string>
#include <vector>

namespace troupe::policies::chaos {

/// What one client's watch of a type through the API told, from list to list: it has to be the store's history of the
/// type, each change once and in its order, and up to its end.
class watch_record {
public:
  /// A list gave the state as of that revision.
  void listed(revision at) { stretches_.push_back({at, at, {}}); }
  /// One change with the object as it came; null for a removal. Answers what is wrong already.
  [[nodiscard]] std::string told(revision at, std::string name, const api::json::object* now);
  /// After this one the watch goes on elsewhere; 0: with a list.
  [[nodiscard]] revision seen() const noexcept { return stretches_.empty() ? 0 : stretches_.back().seen; }
  /// `prefix`: of the keys of the type. To be called when the watch has had time to tell everything.
  [[nodiscard]] std::string verify(const store_history& h, const std::string& prefix) const;

private:
  struct event {
    revision at;
    std::string name, content; ///< empty: removed
  };
  struct stretch {
    revision from, seen;
    std::vector<event> events;
  };
  [[nodiscard]] static std::string verify(const stretch& s, const std::vector<const change*>& changes, std::size_t cut);
  std::vector<stretch> stretches_;
};

} // namespace troupe::policies::chaos
