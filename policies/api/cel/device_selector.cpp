#include "policies/api/cel/device_selector.hpp"
#include "policies/api/cel/document_view.hpp"
#include "policies/api/cel/functions.hpp"

namespace troupe::policies::cel {

namespace {

/// With the sizes that validation lets a device have, for the estimate of costs.
struct device_types {
  static type_ptr by_domain(type_ptr content) {
    return map_of(string_type(63), map_of(string_type(32), std::move(content), 32), 32);
  }
  type_ptr attribute = dyn_type(64), quantity = library_type("Quantity");
  type_ptr attributes = by_domain(attribute), capacity = by_domain(quantity);
  variable device{"device", object_type("kubernetes.DRADevice", {{"driver", string_type(63)},
                                                                 {"allowMultipleAllocations", bool_type()},
                                                                 {"attributes", attributes},
                                                                 {"capacity", capacity}})};
};

const device_types& types_of_devices() {
  static const device_types all;
  return all;
}

value converted_by(context& run, std::string_view function, std::string_view text) {
  const auto argument = text_value(text);
  const auto& chosen = overloads_of(function).front();
  return chosen.body({run, {&argument, 1}, chosen, nullptr});
}

} // namespace

error_or<program> compile_device_selector(std::string_view source) {
  options how;
  how.bindings = true;
  return compile(source, {&types_of_devices().device, 1}, how);
}

std::optional<value> view_device_value(context& run, const boost::json::value& document, const type& declared) {
  const auto& known = types_of_devices();
  if (&declared == known.quantity.get() && document.is_string())
    return converted_by(run, "quantity", document.get_string());
  if (&declared != known.attribute.get()) return std::nullopt;
  const auto* members = document.if_object();
  if (!members || members->empty()) return error_value("unsupported attribute value");
  const auto& only = *members->begin();
  if (only.key() == "version" && only.value().is_string())
    return converted_by(run, "semver", only.value().get_string());
  if (only.key() == "versions" && only.value().is_array()) {
    std::vector<value> versions;
    for (const auto& each : only.value().get_array()) {
      versions.push_back(each.is_string() ? converted_by(run, "semver", each.get_string()) : no_overload());
      if (versions.back().failed()) return versions.back();
    }
    return run.list(versions);
  }
  return view(run, only.value(), nullptr);
}

bool has_all_domains(const value& map) {
  const auto& known = types_of_devices();
  return map.declared == known.attributes.get() || map.declared == known.capacity.get();
}

} // namespace troupe::policies::cel
