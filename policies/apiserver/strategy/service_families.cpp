#include "policies/apiserver/strategy/service_families.hpp"
#include "policies/api/view.hpp"
#include "policies/apiserver/defaulting/fill.hpp"
#include <fmt/format.h>

namespace troupe::policies::strategy {

namespace json = api::json;

namespace {

json::array list_in(const json::object& spec, std::string_view name) { return api::list_at(spec, {name}); }

class family_choice {
public:
  family_choice(json::object& spec, const service_network& network) : spec_(spec), network_(network) {}

  api::field_errors run(const json::object* old) {
    const auto* selector = api::object_at(spec_, {"selector"});
    // Troupe neither allocates addresses for such a Service nor selects its endpoints, so any family is valid.
    const bool unmanaged = api::string_at(spec_, {"clusterIP"}) == "None" && (selector == nullptr || selector->empty());
    if (policy().empty()) spec_["ipFamilyPolicy"] = unmanaged ? "RequireDualStack" : "SingleStack";
    if (old != nullptr && keeps_preference(*old)) return {};
    check_list("clusterIPs", "cluster IP", old);
    check_list("ipFamilies", "IP family", old);
    infer_from_addresses();
    if (errors_.empty() && !unmanaged) check_configured();
    if (!errors_.empty()) return errors_;
    auto& families = defaulting::ensure_array(spec_, "ipFamilies");
    if (families.empty()) families.emplace_back(text::name_of(network_.cidrs.front().family()));
    if (families.size() == 1 && policy() != "SingleStack" && (unmanaged || network_.cidrs.size() > 1))
      families.emplace_back(families[0] == "IPv4" ? "IPv6" : "IPv4");
    return {};
  }

private:
  [[nodiscard]] std::string_view policy() const { return api::string_at(spec_, {"ipFamilyPolicy"}); }
  [[nodiscard]] bool is_configured(std::string_view family) const {
    return network_.has(family == "IPv6" ? text::ip_family::ipv6 : text::ip_family::ipv4);
  }
  void fail(std::string field, const json::value& value, std::string detail) {
    errors_.push_back({api::field_error_type::invalid, std::move(field), json::serialize(value), std::move(detail)});
  }

  void reject_policy(std::string detail) { fail("spec.ipFamilyPolicy", json::value(policy()), std::move(detail)); }

  /// An unrelated update must not add an address to a PreferDualStack Service that is older than the second family.
  [[nodiscard]] bool keeps_preference(const json::object& old) const {
    const auto same = [&](std::string_view name) { return list_in(spec_, name) == list_in(old, name); };
    return policy() == "PreferDualStack" && api::string_at(old, {"ipFamilyPolicy"}) == policy() &&
           api::string_at(old, {"type"}) == api::string_at(spec_, {"type"}) && same("clusterIPs") && same("ipFamilies");
  }

  void check_list(std::string_view name, std::string_view item, const json::object* old) {
    const auto now = list_in(spec_, name), before = old != nullptr ? list_in(*old, name) : json::array();
    if (policy() != "SingleStack") {
      if (!now.empty() && now.size() < before.size())
        reject_policy(fmt::format("must be 'SingleStack' to release the secondary {}", item));
    } else if (now.size() == 2 && now == before) {
      spec_[name].get_array().pop_back();
    } else if (now.size() == 2) {
      reject_policy(fmt::format("must be 'RequireDualStack' or 'PreferDualStack' when multiple {} are specified",
                                name == "clusterIPs" ? "cluster IPs" : "IP families"));
    }
  }

  void infer_from_addresses() {
    const auto addresses = list_in(spec_, "clusterIPs");
    for (auto i = list_in(spec_, "ipFamilies").size(); i < addresses.size() && addresses[0] != "None"; ++i) {
      const auto family = text::name_of(text::family_of(api::string_list(addresses)[i]));
      if (is_configured(family))
        defaulting::ensure_array(spec_, "ipFamilies").emplace_back(family);
      else
        fail(fmt::format("spec.clusterIPs[{}]", i), addresses,
             fmt::format("{} is not configured on this cluster", family));
    }
  }

  void check_configured() {
    if (policy() == "RequireDualStack" && network_.cidrs.size() < 2)
      reject_policy("this cluster is not configured for dual-stack services");
    const auto families = list_in(spec_, "ipFamilies");
    for (std::size_t i = 0; i < families.size(); ++i)
      if (!is_configured(api::string_list(families)[i]))
        fail(fmt::format("spec.ipFamilies[{}]", i), families[i], "not configured on this cluster");
  }

  json::object& spec_;
  const service_network& network_;
  api::field_errors errors_;
};

} // namespace

api::field_errors set_ip_families(json::object& spec, const json::object* old, const service_network& network) {
  return family_choice(spec, network).run(old);
}

} // namespace troupe::policies::strategy
