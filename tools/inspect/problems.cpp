#include "tools/inspect/problems.hpp"
#include "actors/cluster/lifecycle/instance.hpp"
#include "net/http/target.hpp"
#include "tools/inspect/reach.hpp"
#include "tools/options/output.hpp"
#include <fmt/format.h>

namespace troupe::tools::inspect {

using actors::cluster::load_instance;

namespace {

namespace inspection = policies::inspection;

std::string problems_path_for(const std::string& node) {
  return inspection::problems_path + (node.empty() ? "" : "?node=" + net::http::percent_encode(node));
}

inspection::health_report unknown_health(const std::string& subject, const std::string& error) {
  return {{}, 0, {{subject, error}}};
}

} // namespace

inspection::health_report cluster_health(api_client& cluster) {
  const auto response = cluster.get(inspection::problems_path);
  return response ? inspection::read_health_report(*response) : unknown_health("the nodes", response.error().message);
}

error_or<api::json::object> local_process_status(const std::string& data_dir) {
  constexpr std::chrono::seconds timeout{10};
  const auto node = load_instance(data_dir);
  if (!node) return tl::unexpected(node.error());
  const auto client =
      local_endpoint(data_dir).and_then([&](const endpoint& to) { return api_client::open(to, timeout); });
  if (!client) return failure("the node does not respond", client.error());
  const auto response = (*client)->get("/troupe/v1/upgrade/status?node=" + net::http::percent_encode(node->node_name));
  if (!response) return failure("the node does not respond: " + response.error().message);
  const auto nodes = objects_at(*response, "nodes");
  return nodes.empty() ? api::json::object() : nodes.front();
}

error_or<> check_local_readiness(const std::string& data_dir) {
  const auto status = local_process_status(data_dir);
  if (!status) return failure(status.error());
  if (api::bool_at(*status, {"ready"})) return {};
  return failure("the node is still starting; its log shows what it is waiting for");
}

inspection::health_report local_health(const std::string& data_dir) {
  constexpr std::chrono::seconds timeout{2};
  const auto node = load_instance(data_dir);
  if (!node) return unknown_health("this node", node.error().message());
  const auto client =
      local_endpoint(data_dir).and_then([&](const endpoint& to) { return api_client::open(to, timeout); });
  if (!client) return unknown_health(node->node_name, client.error().message());
  const auto response = (*client)->get(problems_path_for(node->node_name));
  if (!response) return unknown_health(node->node_name, response.error().message);
  return inspection::read_health_report(*response);
}

int show_problems(const inspect_settings& s) {
  const auto response = response_of(unwrap(open_inspector(s))->get(problems_path_for(s.node)), s);
  if (s.where.format == "table")
    fmt::print("{}", inspection::health_text(inspection::read_health_report(response)));
  else
    print_documents(objects_at(response, "nodes"), s.where.format);
  return 0;
}

} // namespace troupe::tools::inspect
