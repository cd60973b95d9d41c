#include "tools/inspect/api_reader.hpp"
#include "actors/store/interface/problems.hpp"
#include "net/http/target.hpp"
#include "policies/diagnostics/why/failure_rules.hpp"
#include "policies/diagnostics/why/gather.hpp"
#include "policies/diagnostics/why/notebook.hpp"
#include "policies/text/formats.hpp"
#include "tools/inspect/problems.hpp"
#include "tools/inspect/reach.hpp"
#include "tools/troupe/master.hpp"
#include <fmt/format.h>

namespace troupe::tools::inspect {

namespace {

namespace inspection = policies::inspection;
namespace json = api::json;

inspection::read_answer ask(api_client& cluster, const inspection::reading& r) {
  // Names come from the objects of other users, who must not choose a subresource or a query.
  if (!policies::validation::is_path_segment(r.ns).empty() || !policies::validation::is_path_segment(r.name).empty())
    return tl::make_unexpected(inspection::read_error{404, "no object can have this name or namespace"});
  auto path = inspection::path_of(*r.type, net::http::percent_encode(r.ns), net::http::percent_encode(r.name));
  char before = '?';
  for (auto& [name, value] : inspection::query_of(r)) {
    path += before + name + "=" + net::http::percent_encode(value);
    before = '&';
  }
  auto found = cluster.get(path);
  if (!found) return tl::make_unexpected(inspection::read_error{found.error().code, found.error().message});
  if (!r.name.empty()) return std::vector<json::object>{std::move(*found)};
  return objects_at(*found, "items");
}

std::optional<std::vector<inspection::node_sample>> actors(api_client& cluster) {
  auto found = cluster.get("/troupe/v1/inspect/actors");
  // A user who can read objects may lack permission to inspect actors.
  return found ? std::optional(inspection::read_nodes(*found)) : std::nullopt;
}

api_result<json::object> query_nodes(api_client& cluster, const inspection::node_query& query) {
  using topic = inspection::node_query::topic;
  if (query.about == topic::health) return cluster.get(inspection::problems_path);
  if (query.about == topic::failures)
    return cluster.get(fmt::format("{}?namespace={}&pod={}", inspection::failures_path,
                                   net::http::percent_encode(query.ns), query.pod));
  if (query.about == topic::listeners) return cluster.get("/api/v1/nodes/" + query.node + "/proxy/listeners");
  if (query.about == topic::throttling) return cluster.get("/api/v1/nodes/" + query.node + "/proxy/throttling");
  const auto path = fmt::format("/api/v1/namespaces/{}/pods/{}/log?container={}&previous={}&tailLines={}&limitBytes={}",
                                query.ns, query.pod, net::http::percent_encode(query.container), query.previous,
                                query.tail_lines, inspection::log_bytes_max);
  const auto response = cluster.send("GET", path + "&timestamps=true", {});
  if (!response) return tl::make_unexpected(response.error());
  if (response->status != 200) return tl::make_unexpected(api_error{response->status, response->body});
  // As in Kubernetes, an error that follows the response header is in the body. It has no timestamp.
  if (!response->body.empty() && !api::parse_time(response->body.substr(0, response->body.find(' '))))
    return tl::make_unexpected(api_error{500, response->body});
  return json::object{{"text", response->body}};
}

/// Without a quorum, every further read would time out too.
void fail_without_quorum(api_client& cluster, const inspection::read_error& error) {
  const auto health = cluster_health(cluster);
  const auto lost = actors::store::quorum_problem(0);
  for (const auto& each : health.problems)
    if (each.reason == lost.reason && each.subject == lost.subject)
      throw command_error(error.message + "\n" + inspection::health_text(health));
}

} // namespace

api_reader::api_reader(const inspect_settings& settings) : settings_(settings), client_(unwrap(open_api(settings))) {}

bool api_reader::fill_gaps() {
  const auto gaps = notes_.take_gaps();
  for (const auto& each : gaps.reads) {
    auto answer = ask(*client_, each);
    if (!answer && answer.error().code == 0) fail(answer.error()); // The other reads would each wait for the timeout.
    if (!answer && answer.error().code >= 503) fail_without_quorum(*client_, answer.error());
    notes_.learn(each, std::move(answer));
  }
  if (gaps.actors) notes_.learn(actors(*client_));
  for (const auto& each : gaps.queries)
    notes_.learn(each, query_nodes(*client_, each).map_error([](const api_error& error) {
      return inspection::read_error{error.code, error.message};
    }));
  return !gaps.empty();
}

inspection::target api_reader::find_target(std::string_view text) {
  return require([&](auto& notes) { return inspection::resolve_target(text, notes); });
}

void api_reader::fail(const inspection::read_error& error) const {
  throw command_error(in_words({error.code, error.message}, settings_));
}

const std::string& api_reader::ns() const { return settings_.ns.empty() ? client_->to().ns : settings_.ns; }

} // namespace troupe::tools::inspect
