#include "actors/cluster/settings/catalog.hpp"
#include "actors/cluster/assembly/config.hpp"
#include "actors/framework/settings/lists.hpp"
#include "actors/framework/settings/table.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::actors::cluster {

namespace {

settings::table bind_settings(process_config& config) {
  settings::table table(config);
  declare_settings(table);
  return table;
}

const settings::setting* stored_row(const settings::table& table, std::string_view name) {
  const auto found = std::ranges::find(table.rows(), name, &settings::setting::name);
  return found == table.rows().end() || found->needed_by.empty() ? nullptr : &*found;
}

error_or<std::string> parse_setting(const std::string& name, const std::string& value) {
  process_config scratch;
  const auto table = bind_settings(scratch);
  const auto& row = *stored_row(table, name);
  if (row.format) {
    if (value.empty()) return value;
    if (const auto valid = row.format->validate(value); !valid) return failure(valid.error());
    return value;
  }
  // A YAML block or --from-file adds a line break.
  const auto word = settings::flatten_list(row, std::string(text::trim(value, "\r\n")));
  if (row.is_host_path() && !word.empty() && !word.starts_with('/') && (word != "-" || row.value_name == "DIR"))
    return failure("the path must be absolute");
  if (const auto assigned = settings::assign(row, word); !assigned) return failure(assigned.error());
  return row.value();
}

stored_settings::catalog make_settings_catalog() {
  stored_settings::catalog out;
  process_config defaults;
  const auto table = bind_settings(defaults);
  for (const auto& row : table.rows())
    if (!row.needed_by.empty())
      out.definitions[std::string(row.name)] = {row.needed_by, row.value(), row.format != nullptr, row.is_credential};
  for (const auto& row : table.rows())
    if (!row.bound_components.empty()) out.host_bound.emplace(row.name, row.bound_components);
  out.parse = parse_setting;
  out.check_constraints = [](const stored_settings::value_map& values) {
    process_config scratch;
    return apply_settings(scratch, values);
  };
  return out;
}

} // namespace

const stored_settings::catalog& settings_catalog() {
  static const auto catalog = make_settings_catalog();
  return catalog;
}

error_or<std::string> read_setting(const std::string& name, const std::string& argument) {
  process_config scratch;
  const auto table = bind_settings(scratch);
  const auto* row = stored_row(table, name);
  // The server, or an older release after a rollback, may read only the canonical form.
  if (row && (row->value_name == "DURATION" || row->value_name == "SIZE")) return parse_setting(name, argument);
  return row ? settings::stored_value(*row, settings::flatten_list(*row, argument)) : error_or<std::string>(argument);
}

stored_settings::value_map overriding_flags(process_config config) {
  const auto table = bind_settings(config);
  const auto& stored = config.options.get<settings::value_origins>().stored;
  stored_settings::value_map out;
  for (const auto& row : table.rows())
    if (!row.needed_by.empty() && !stored.contains(row.name) &&
        (*row.given || row.value() != settings_catalog().of(row.name).default_value))
      out.emplace(row.name, row.value());
  return out;
}

stored_settings::value_map host_bound_flags(process_config config) {
  process_config defaults;
  const auto table = bind_settings(config), unset = bind_settings(defaults);
  stored_settings::value_map out;
  for (std::size_t i = 0; i < table.rows().size(); ++i)
    if (const auto& row = table.rows()[i]; !row.bound_components.empty() && row.value() != unset.rows()[i].value())
      out.emplace(row.name, row.value());
  return out;
}

stored_settings::value_map settings_files(const stored_settings::value_map& values) {
  process_config scratch;
  const auto table = bind_settings(scratch);
  stored_settings::value_map out;
  for (const auto& [name, value] : values) {
    const auto* row = stored_row(table, name);
    if (!row || !row->format) continue;
    if (!row->format->is_directory)
      out[name] = value;
    else if (const auto files = settings::directory_files(value))
      for (const auto& [path, content] : *files)
        out[fmt::format("{}/{}", name, path)] = content;
  }
  return out;
}

error_or<> apply_settings(process_config& config, const stored_settings::value_map& values) {
  auto& stored = config.options.edit<settings::value_origins>().stored;
  if (values.empty() && stored.empty()) return {};
  const auto table = bind_settings(config);
  auto wanted = values;
  for (const auto& name : stored)
    wanted.emplace(name, settings_catalog().of(name).default_value);
  for (const auto& [name, value] : wanted) {
    const auto* row = stored_row(table, name);
    if (!row) return failure(fmt::format("this release does not support the setting {}", name));
    const auto argument =
        row->format && !value.empty() ? fmt::format("{}/{}", settings_directory(config.data_dir), name) : value;
    stored.insert(name);
    if (argument == row->value()) continue;
    if (const auto assigned = settings::assign(*row, argument); !assigned) return failure(name, assigned.error());
  }
  return table.check_constraints();
}

} // namespace troupe::actors::cluster
