#include "actors/store/interface/problems.hpp"
#include "net/http/target.hpp"
#include "policies/diagnostics/inspector/follow.hpp"
#include "policies/diagnostics/inspector/table.hpp"
#include "policies/diagnostics/why/advice.hpp"
#include "policies/diagnostics/why/diagnosis.hpp"
#include "policies/diagnostics/why/failure_rules.hpp"
#include "policies/diagnostics/why/gather.hpp"
#include "policies/diagnostics/why/notebook.hpp"
#include "policies/text/formats.hpp"
#include "policies/text/strings.hpp"
#include "tools/inspect/problems.hpp"
#include "tools/inspect/reach.hpp"
#include "tools/options/output.hpp"
#include "tools/troupe/master.hpp"
#include <fmt/format.h>

namespace troupe::tools::inspect {

namespace {

/// Reads from the API server what the pure functions of `why` and `follow` ask for.
class api_reader {
public:
  /// Throws a `command_error`.
  explicit api_reader(const inspect_settings& settings);

  /// Calls `function` with the notebook until nothing is missing, and returns its last result.
  template <class Function> auto complete(Function function) {
    for (;;)
      if (auto result = function(notes_); !fill_gaps()) return result;
  }

  /// Like `complete`, but throws the error as a `command_error`.
  template <class Function> auto require(Function function) {
    auto result = complete(function);
    if (!result) fail(result.error());
    return std::move(*result);
  }

  [[nodiscard]] policies::inspection::target find_target(std::string_view text);
  [[noreturn]] void fail(const policies::inspection::read_error& error) const;

  /// The namespace of the flag, or else that of the context.
  [[nodiscard]] const std::string& ns() const;
  [[nodiscard]] api_client& client() const { return *client_; }

private:
  /// Returns false if there were none.
  bool fill_gaps();

  const inspect_settings& settings_;
  std::unique_ptr<api_client> client_;
  policies::inspection::notebook notes_;
};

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

constexpr std::size_t objects_at_once = 20; ///< in one question: they are part of its URL

/// Asks for what was noted of the objects. The error is that of the first question that failed.
api_result<inspection::noted_ways> noted(api_client& cluster, const std::vector<json::object>& objects) {
  inspection::noted_ways out;
  for (std::size_t first = 0; first < objects.size(); first += objects_at_once) {
    std::string names;
    auto end = std::min(objects.size(), first + objects_at_once);
    for (auto i = first; i < end; ++i)
      names += (i == first ? "" : ",") + inspection::noted_name(objects[i]);
    auto told = cluster.get("/troupe/v1/inspect/steps?objects=" + net::http::percent_encode(names));
    if (!told) return tl::make_unexpected(told.error());
    out.merge(inspection::read_ways(*told, objects));
  }
  return out;
}

} // namespace

int show_follow(const inspect_settings& s) {
  api_reader cluster(s);
  const auto wanted = cluster.find_target(s.object);
  const auto& ns = cluster.ns();
  inspection::cast_of_objects cast;
  auto found = cluster.complete([&](auto& notes) { return inspection::gather(wanted, ns, notes); });
  constexpr int not_found = 404;
  if (found)
    cast = inspection::flatten(*found);
  else if (found.error().code != not_found)
    cluster.fail(found.error());
  else
    cast.objects.push_back(inspection::trace_of(wanted, ns)); // What is gone has had its way all the same.
  auto ways = noted(cluster.client(), cast.objects);
  if (!found && (!ways || ways->empty())) cluster.fail(found.error());
  if (!ways) fmt::print(stderr, "showing only what the API reports, in whole seconds: {}\n", ways.error().message);
  auto way = inspection::follow(cast.objects, cast.events, ways ? *ways : inspection::noted_ways());
  if (s.where.format == "table") {
    fmt::print("{}", inspection::rendered(inspection::follow_table(way)));
    return 0;
  }
  std::vector<json::object> out;
  for (auto& station : way)
    out.push_back(document(station));
  print_documents(out, s.where.format);
  return 0;
}

namespace {

constexpr int problem_found = 3; ///< The exit status with --exit-code

api::time_point now() { return std::chrono::time_point_cast<api::duration>(std::chrono::system_clock::now()); }

template <class Diagnosis>
void print_diagnosis(const inspect_settings& s, const Diagnosis& result, const char* rows,
                     const std::set<std::string>& unreadable) {
  if (!unreadable.empty())
    fmt::print(stderr, "The result is incomplete, because these could not be read: {}\n", text::join(unreadable, ", "));
  if (s.where.format == "table")
    fmt::print("{}", diagnosis_text(result));
  else
    print_documents(objects_at(document(result), rows), s.where.format);
}

inspection::diagnosis diagnose_target(api_reader& cluster, const inspect_settings& s) {
  if (s.from.empty())
    return cluster.require([&](auto& notes) { return diagnose_object(s.object, cluster.ns(), notes, now()); });
  const auto colon = s.to.find(':');
  const inspection::connection_query query{cluster.find_target(s.from),
                                           cluster.find_target(s.to.substr(0, colon)),
                                           cluster.ns(),
                                           s.to_namespace.empty() ? cluster.ns() : s.to_namespace,
                                           colon == std::string::npos ? "" : s.to.substr(colon + 1),
                                           s.protocol};
  return cluster.require([&](auto& notes) { return diagnose_connection(query, notes, now()); });
}

} // namespace

int show_why(const inspect_settings& s) {
  api_reader cluster(s);
  if (s.from.empty() && s.object.empty()) {
    const auto ns = s.all_namespaces ? std::string() : cluster.ns();
    const auto result = cluster.require([&](auto& notes) { return diagnose_namespace(ns, notes, now()); });
    print_diagnosis(s, result, "problems", result.found.unreadable);
    return !result.found.problems.empty() && s.exit_code ? problem_found : 0;
  }
  const auto result = diagnose_target(cluster, s);
  print_diagnosis(s, result, "reasons", result.unreadable);
  return root_cause(result.reasons) && s.exit_code ? problem_found : 0;
}

} // namespace troupe::tools::inspect
