#pragma once
#include "policies/diagnostics/chaos/history.hpp"
#include "tools/chaos/manifests.hpp"

namespace troupe::tools::chaos {

/// The contents of the simulated store, as its members reported them. Reading them does not affect the run.
class store_mirror {
public:
  [[nodiscard]] policies::chaos::store_history& history() { return history_; }
  [[nodiscard]] const policies::chaos::store_history& history() const { return history_; }
  [[nodiscard]] std::int64_t revision() const { return history_.all().empty() ? 0 : history_.all().back().at; }
  /// Parses a value of `key` from the history, or returns null if it is not an object. The result is valid until a call
  /// with another value of that key.
  [[nodiscard]] const json::object* document(const std::string& key, const std::string* text) const;
  /// Returns the stored object in the namespace "default", or null.
  [[nodiscard]] const json::object* stored(std::string_view type, std::string_view name) const;
  [[nodiscard]] std::vector<const json::object*> objects(const std::string& type) const;

private:
  policies::chaos::store_history history_;
  mutable std::map<std::string, std::pair<const std::string*, json::value>> documents_;
};

} // namespace troupe::tools::chaos
