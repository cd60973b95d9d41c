#include "policies/api/devices/selector.hpp"
#include "policies/api/cel/device_selector.hpp"

namespace troupe::policies::dra {

namespace {

/// `inner`: the member of each entry that counts; empty: all of it.
json::object by_domain(std::string_view driver, const json::object& entries, std::string_view inner) {
  json::object out;
  for (auto& entry : entries) {
    std::string_view name = entry.key();
    auto slash = name.find('/');
    auto* content = inner.empty() ? &entry.value() : api::find(entry.value(), {inner});
    if (!content) continue;
    api::set_at(out, {slash == name.npos ? driver : name.substr(0, slash), name.substr(slash + 1)},
                json::value(*content, json::storage_ptr()));
  }
  return out;
}

} // namespace

json::value describe_device(std::string_view driver, resourcev1::device device) {
  json::object out;
  out["driver"] = driver;
  out["allowMultipleAllocations"] = device.allow_multiple_allocations().value_or(false);
  out["attributes"] = by_domain(driver, device.attributes().document(), {});
  out["capacity"] = by_domain(driver, device.capacity().document(), "value");
  return out;
}

error_or<selector> selector::compile(std::string_view expression) {
  auto compiled = cel::compile_device_selector(expression);
  if (!compiled) return tl::unexpected("compilation failed: " + compiled.error().message());
  if (auto& type = compiled->result_type(); type.kind != cel::kind::boolean && type.kind != cel::kind::dyn)
    return tl::unexpected("must evaluate to bool or the unknown type, not " + cel::to_text(type));
  selector out;
  out.program_ = std::make_shared<const cel::program>(std::move(*compiled));
  return out;
}

bool selector::too_complex() const noexcept { return program_->max_cost() > cel::call_cost_limit; }

error_or<bool> selector::matches(const json::value& device, std::uint64_t& spent) const {
  const cel::binding bound{"device", &device};
  auto result = cel::evaluate(*program_, {&bound, 1});
  spent += result.cost;
  if (!result.ok()) return tl::unexpected(std::move(result.error));
  if (result.kind != cel::kind::boolean) return tl::unexpected(std::string("the result is not a bool"));
  return result.is_true();
}

} // namespace troupe::policies::dra
