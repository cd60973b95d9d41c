#include "tools/troupe/master.hpp"
#include "policies/cluster/join/placement_fields.hpp"
#include "policies/diagnostics/inspector/table.hpp"
#include "policies/framework/command_error.hpp"
#include "tools/local_cluster/spec.hpp"
#include "tools/troupe/settings.hpp"
#include <CLI/CLI.hpp>
#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>

namespace troupe::tools {

namespace json = api::json;

void declare_cluster_flag(CLI::App& command, std::string& kubeconfig) {
  const auto select = [&command, &kubeconfig](const std::string& name) {
    // Commands declare these flags later, or not at all.
    for (const char* flag : {"--kubeconfig", "--data-dir", "--server", "--endpoint"})
      if (const auto* other = command.get_option_no_throw(flag); other != nullptr && other->count() > 0)
        throw CLI::ExcludesError("--cluster", flag);
    try {
      if (!name.empty()) kubeconfig = local_cluster::load_spec(name).admin_kubeconfig();
    } catch (const command_error& unknown) {
      throw CLI::ValidationError("--cluster", unknown.what());
    }
  };
  command.add_option_function<std::string>("--cluster", select, "Local cluster, as shown by 'troupe cluster list'")
      ->type_name("NAME");
}

void declare_kubeconfig(CLI::App& command, std::string& kubeconfig, std::string& context) {
  command.add_option("--kubeconfig", kubeconfig,
                     "Path of the kubeconfig (default: $KUBECONFIG, or the local node's kubeconfig)");
  command.add_option("--context", context, "Kubeconfig context (default: the current context)");
  declare_cluster_flag(command, kubeconfig);
}

void declare_choice(CLI::App& command, const std::shared_ptr<cluster_choice>& to) {
  declare_kubeconfig(command, to->kubeconfig, to->context);
  command.add_option("--data-dir", to->data_dir, "Use the kubeconfig in this control-plane node's data directory");
  declare_output(command, to->format);
}

static bool has_kubeconfig_variable() {
  const auto* named = std::getenv("KUBECONFIG");
  return named != nullptr && *named != '\0';
}

std::string kubeconfig_of(const cluster_choice& c) {
  if (!c.kubeconfig.empty()) return c.kubeconfig;
  if (!c.data_dir.empty()) return c.data_dir + "/kubeconfig";
  if (has_kubeconfig_variable() || !c.context.empty()) return {};
  auto here = local_data_dir() + "/kubeconfig";
  std::error_code error;
  return std::filesystem::exists(here, error) ? here : std::string();
}

error_or<endpoint> find_cluster(const cluster_choice& c) try {
  const auto file = kubeconfig_of(c);
  const auto last_resort = file.empty() && !has_kubeconfig_variable() ? local_data_dir() + "/kubeconfig" : "";
  auto found = resolve({.kubeconfig = file, .context = c.context, .last_resort = last_resort});
  if (found || !c.kubeconfig.empty()) return found;
  const std::filesystem::path directory = c.data_dir.empty() ? local_data_dir() : c.data_dir;
  std::error_code error;
  if (!std::filesystem::exists(directory / "pki/node.crt", error) ||
      std::filesystem::exists(directory / "pki/ca.key", error) ||
      std::filesystem::exists(directory / "kubeconfig", error))
    return found;
  return failure(fmt::format("{}.\nThis node has no API server, so it has no kubeconfig. Run the command "
                             "on a host with an API server, or copy <data-dir>/kubeconfig from there and "
                             "set its server to that host's address.",
                             found.error()));
} catch (const command_error& error) {
  return tl::make_unexpected(error.what());
}

error_or<std::unique_ptr<api_client>> open_cluster(const cluster_choice& c, std::chrono::milliseconds timeout) {
  return find_cluster(c).and_then([&](const endpoint& to) { return api_client::connect(to, timeout); });
}

std::unique_ptr<api_client> connect_cluster(const cluster_choice& c) { return unwrap(open_cluster(c)); }

std::vector<json::object> objects_at(const json::object& document, std::string_view name) {
  std::vector<json::object> out;
  for (const auto& item : api::list_at(document, {name}))
    if (item.is_object()) out.push_back(item.get_object());
  return out;
}

std::string cell(const json::object& row, std::string_view name, std::string_view otherwise) {
  auto* value = row.if_contains(name);
  if (!value || value->is_null()) return std::string(otherwise);
  if (value->is_string())
    return value->get_string().empty() ? std::string(otherwise) : std::string(value->get_string());
  if (!value->is_array()) return json::serialize(*value);
  std::string out;
  for (auto& each : value->get_array())
    out += fmt::format("{}{}", out.empty() ? "" : ",",
                       each.is_string() ? std::string(each.get_string()) : json::serialize(each));
  return out.empty() ? std::string(otherwise) : out;
}

std::string roles_cell(const json::object& row) {
  // Older releases list only the roles.
  return policies::joining::short_text(
      policies::joining::components_at(row, row.contains("components") ? "components" : "roles"));
}

void print_objects(const std::vector<json::object>& objects, std::initializer_list<table_column> columns) {
  std::vector<std::vector<std::string>> rows(objects.size() + 1);
  for (const auto& column : columns) {
    rows[0].emplace_back(column.title);
    for (std::size_t i = 0; i < objects.size(); ++i)
      rows[i + 1].push_back(cell(objects[i], column.member, column.otherwise));
  }
  fmt::print("{}", policies::inspection::rendered(rows));
}

} // namespace troupe::tools
