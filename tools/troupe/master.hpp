#pragma once
#include "policies/api/json.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/text/error.hpp"
#include "tools/client/api_client.hpp"
#include "tools/options/output.hpp"
#include <chrono>
#include <memory>
#include <string>
#include <vector>

namespace CLI {
class App;
}

namespace troupe::tools {

/// Which cluster a command is about, and how its answer looks.
struct cluster_choice {
  std::string kubeconfig, context, data_dir, format = "table";
  /// The answer is for programs.
  [[nodiscard]] bool json() const noexcept { return is_document(format); }
  [[nodiscard]] std::string text_of(const api::json::value& document) const { return document_text(document, format); }
};
/// Adds --cluster, which sets `kubeconfig` to that of a local cluster.
void declare_cluster_flag(CLI::App& command, std::string& kubeconfig);
/// Adds --kubeconfig, --context and --cluster.
void declare_kubeconfig(CLI::App& command, std::string& kubeconfig, std::string& context);
/// Adds --kubeconfig, --context, --cluster, --data-dir and --output.
void declare_choice(CLI::App& command, const std::shared_ptr<cluster_choice>& to);

/// Returns the kubeconfig of --kubeconfig, of --data-dir or of the local node. The result is empty if kubectl's rules
/// apply instead: with $KUBECONFIG or --context, or without a local node.
[[nodiscard]] std::string kubeconfig_of(const cluster_choice& c);
[[nodiscard]] error_or<endpoint> find_cluster(const cluster_choice& c);
/// Connects to that cluster. `timeout` applies to each response.
[[nodiscard]] error_or<std::unique_ptr<api_client>>
open_cluster(const cluster_choice& c, std::chrono::milliseconds timeout = std::chrono::minutes(2));

/// Like `open_cluster`, but throws a `command_error`.
[[nodiscard]] std::unique_ptr<api_client> connect_cluster(const cluster_choice& c);

/// Returns the objects in the list `name`, which may be missing.
[[nodiscard]] std::vector<api::json::object> objects_at(const api::json::object& document, std::string_view name);

/// A member as text: strings without quotes, lists with commas, `otherwise` for null.
[[nodiscard]] std::string cell(const api::json::object& row, std::string_view name, std::string_view otherwise = "");

/// Returns the roles of a node or token, and the components that are not part of a whole role.
[[nodiscard]] std::string roles_cell(const api::json::object& row);

struct table_column {
  std::string_view title, member, otherwise = "";
};
/// Prints a table with one row for each object.
void print_objects(const std::vector<api::json::object>& objects, std::initializer_list<table_column> columns);

} // namespace troupe::tools
