#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/fields/core_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/core/config_data.hpp"
#include "policies/text/base64.hpp"

namespace troupe::policies::kinds {

namespace {

void check_config_map(report& out, const json::object& body) {
  const corev1::config_map_field config(body);
  const auto data = config.data(), binary = config.binary_data();
  std::size_t bytes = 0;
  for (const auto [key, value] : api::string_map(data.if_object())) {
    out.invalid(data.key(key), key, is_config_key(key));
    if (has(binary, key)) out.invalid(data.key(key), key, "duplicate of key present in binaryData");
    bytes += value.size();
  }
  for (const auto [key, value] : api::string_map(binary.if_object())) {
    out.invalid(binary.key(key), key, is_config_key(key));
    bytes += text::decoded_size(value);
  }
  // The whole object is meant, so the path is empty.
  if (bytes > bytes_max) out.too_long(field_path(), bytes_max);
}

void check_config_map_update(report& out, const json::object& body, const json::object& old) {
  check_frozen(out, body, old, {"data", "binaryData"});
}

constexpr column config_map_columns[] = {
    name_column,
    {"Data", "string", "", 0, "Number of entries.",
     cell([](corev1::config_map config) { return std::ssize(config.data()) + std::ssize(config.binary_data()); })},
    age_column,
};

} // namespace

kind config_map_kind() {
  return {.valid = {.always = check_config_map, .update = check_config_map_update},
          .columns = table_columns<config_map_columns>};
}

} // namespace troupe::policies::kinds
