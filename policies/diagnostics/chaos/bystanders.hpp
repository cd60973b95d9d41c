#pragma once
#include "policies/api/json.hpp"
#include <map>
#include <set>
#include <string>
#include <string_view>

/// Who is not concerned by what a cluster goes through, and must not notice it. Every function answers a sentence about
/// what is wrong, or nothing.
namespace troupe::policies::chaos {

/// Objects that people have written: no controller changes or deletes them.
class handwritten_record {
public:
  /// An object of this key in the store is one of them.
  void expect(const std::string& key) { all_.try_emplace(key); }
  [[nodiscard]] bool knows(const std::string& key) const { return all_.contains(key); }
  /// A stored object changed; null: it is gone.
  [[nodiscard]] std::string changed(const std::string& key, const api::json::object* now);

private:
  std::map<std::string, api::json::object> all_; ///< as first stored, without what the server keeps; empty before
};

/// Pods that nobody wants to end. Their names begin with the name of their deployment.
class steady_record {
public:
  static constexpr std::string_view prefix = "steady-";
  [[nodiscard]] std::string changed(const std::string& key, const api::json::object* now) const;
  /// A container of the pod has ended; `name` is "<namespace>/<name>".
  [[nodiscard]] std::string ended(std::uint64_t node, const std::string& name) const;
};

} // namespace troupe::policies::chaos
