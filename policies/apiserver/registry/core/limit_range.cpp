#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/fields/core_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/resources.hpp"
#include <fmt/format.h>
#include <map>
#include <set>

namespace troupe::policies::kinds {

namespace {

/// The bounds of containers: a maximum is the default limit, a default limit or a minimum the default request.
void set_limit(json::object& limit) {
  for (auto name : {"max", "min", "default", "defaultRequest", "maxLimitRequestRatio"})
    normalize_quantities(limit, name);
  if (corev1::limit_range_item(limit).type() != "Container") return;
  auto copy_missing = [&](std::string_view from, std::string_view to) {
    auto* source = object_in(limit, from);
    if (!source || source->empty()) return;
    // A copy, because making the target member may move the source.
    auto amounts = *source;
    auto* target = need_object(limit, to);
    if (!target) return;
    for (auto& amount : amounts)
      if (!target->contains(amount.key())) (*target)[amount.key()] = amount.value();
  };
  copy_missing("max", "default");
  copy_missing("default", "defaultRequest");
  copy_missing("min", "defaultRequest");
}

void set_limit_range(json::object& body) {
  if (auto* spec = object_in(body, "spec")) each(*spec, "limits", set_limit);
}

void create_limit_range(json::object& body, const context& ctx) {
  if (corev1::limit_range(body).name().empty())
    api::set_at(body, {"metadata", "name"}, json::value(random_uuid(ctx.random)));
}

using limit_amounts = std::map<std::string_view, api::quantity>;

void check_type(report& out, const field_path& at, std::string_view type) {
  auto before = out.size();
  out.invalid(at, type, is_qualified_name(type));
  if (before == out.size() && type.find('/') == std::string_view::npos && type != "Pod" && type != "Container" &&
      type != "PersistentVolumeClaim")
    out.invalid(at, type, "must be a standard limit type or fully qualified");
}

void check_name(report& out, const field_path& at, std::string_view type, std::string_view name) {
  auto before = out.size();
  check_resource_name(out, at, name);
  bool compute = type == "Pod" || type == "Container";
  if (before != out.size() || !compute || name.find('/') != std::string_view::npos) return;
  if (name != "cpu" && name != "memory" && name != "ephemeral-storage" && !is_hugepages(name))
    out.invalid(at, name, "must be a standard resource for containers");
}

limit_amounts read(report& out, const object_field& amounts, std::string_view type, std::set<std::string_view>& names) {
  limit_amounts result;
  for (auto& member : amounts.document()) {
    auto name = std::string_view(member.key());
    check_name(out, amounts.key(name), type, name);
    if (auto amount = read_quantity(out, amounts.key(name), member.value())) result[name] = *amount;
    names.insert(name);
  }
  return result;
}

const api::quantity* amount_of(const limit_amounts& list, std::string_view name) {
  auto found = list.find(name);
  return found == list.end() ? nullptr : &found->second;
}

/// Complains at `list[name]` that `small`, called `what`, is above `large`.
void check_order(report& out, const field_path& at, std::string_view name, const api::quantity* small,
                 std::string_view what, const api::quantity* large, std::string_view other,
                 const api::quantity* shown_value) {
  if (small && large && *small > *large)
    out.invalid(at.key(name), shown_value->text(),
                fmt::format("{} value {} is greater than {} value {}", what, small->text(), other, large->text()));
}

void check_limit(report& out, const corev1::limit_range_item_field& limit, std::string_view type) {
  std::set<std::string_view> names;
  auto most = read(out, limit.max(), type, names);
  auto least = read(out, limit.min(), type, names);
  limit_amounts defaults, requests;
  if (type == "Pod") {
    for (const auto& list : {limit.default_(), limit.default_request()})
      if (!list.document().empty()) out.forbidden(list, "may not be specified when `type` is 'Pod'");
  } else {
    defaults = read(out, limit.default_(), type, names);
    requests = read(out, limit.default_request(), type, names);
  }
  if (type == "PersistentVolumeClaim" && !least.contains("storage") && !most.contains("storage"))
    out.required(limit / "limits", "either minimum or maximum storage value is required, but neither was provided");
  auto ratios = read(out, limit.max_limit_request_ratio(), type, names);
  const object_field least_at = limit.min(), request_at = limit.default_request(), default_at = limit.default_(),
                     ratio_at = limit.max_limit_request_ratio();
  for (auto name : names) {
    auto *low = amount_of(least, name), *high = amount_of(most, name), *standard = amount_of(defaults, name),
         *request = amount_of(requests, name), *ratio = amount_of(ratios, name);
    check_order(out, least_at, name, low, "min", high, "max", low);
    check_order(out, request_at, name, low, "min", request, "default request", request);
    check_order(out, request_at, name, request, "default request", high, "max", request);
    check_order(out, request_at, name, request, "default request", standard, "default limit", request);
    check_order(out, default_at, name, low, "min", standard, "default", low);
    check_order(out, default_at, name, standard, "default", high, "max", high);
    if (ratio && *ratio < api::quantity::from_units(1))
      out.invalid(ratio_at.key(name), ratio->text(), fmt::format("ratio {} is less than 1", ratio->text()));
    if (ratio && low && high && !low->zero()) {
      double bound = static_cast<double>(high->milli()) / static_cast<double>(low->milli());
      if (static_cast<double>(ratio->milli()) / 1000 > bound)
        out.invalid(ratio_at.key(name), ratio->text(),
                    fmt::format("ratio {} is greater than max/min = {:f}", ratio->text(), bound));
    }
    if (!allows_overcommit(name) && standard && request && *standard != *request)
      out.invalid(request_at.key(name), request->text(),
                  fmt::format("default value {} must equal to defaultRequest value {} in {}", standard->text(),
                              request->text(), name));
  }
}

void check_limit_range(report& out, const json::object& body) {
  std::set<std::string_view> types;
  for (const auto& limit : corev1::limit_range_field(body).spec().limits()) {
    const auto type = limit.type();
    check_type(out, type, *type);
    if (!types.insert(*type).second) out.duplicate(type);
    check_limit(out, limit, *type);
  }
}

} // namespace

kind limit_range_kind() {
  return {
      .defaults = set_limit_range, .valid = {.always = check_limit_range}, .prepare = {.create = create_limit_range}};
}

} // namespace troupe::policies::kinds
