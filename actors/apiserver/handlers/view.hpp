#pragma once
#include "actors/framework/informer/interface.hpp"
#include "policies/api/object_table.hpp"
#include "policies/apiserver/interface/admission_attributes.hpp"
#include <map>
#include <set>
#include <string>
#include <vector>

namespace troupe::actors::apiserver {

inline const api::group_resource quota_type{"", "resourcequotas"}, namespaces_type{"", "namespaces"};

/// A worker's copy of the objects that admission asks for, kept by informers. It may lag behind the store by a moment:
/// what it does not have is read from the watch cache (`write_pipeline::look_up`).
class admission_view final : public policies::admission::lookup {
public:
  /// The types whose informers feed it: those that the steps of admission look at, and quotas.
  [[nodiscard]] static const std::vector<api::group_resource>& types();
  [[nodiscard]] static bool follows(const api::group_resource& type);
  void apply(const informer::update& update);
  /// Whether ResourceQuotas and LimitRanges are loaded. Until then, a namespace only appears to have no limits.
  [[nodiscard]] bool has_limits() const { return has_quotas_ && has_limit_ranges_; }
  /// Takes in one object that was read directly.
  void put(const api::group_resource& type, api::object_ptr object);
  void forget(const api::group_resource& type, const api::object_key& key);

  [[nodiscard]] api::object_ptr find(const api::group_resource& type, const api::object_key& key) const override;
  [[nodiscard]] std::vector<api::object_ptr> list(const api::group_resource& type,
                                                  std::string_view ns = {}) const override;

private:
  std::map<api::group_resource, api::object_table> tables_;
  std::map<api::group_resource, std::set<api::object_key>> read_directly_; ///< Until the informer has passed them.
  bool has_quotas_ = false, has_limit_ranges_ = false;
};

} // namespace troupe::actors::apiserver
