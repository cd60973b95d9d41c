#include "net/http/target.hpp"
#include "policies/diagnostics/inspector/sample.hpp"
#include "policies/diagnostics/inspector/store.hpp"
#include "tools/inspect/output.hpp"
#include "tools/inspect/reach.hpp"
#include "tools/inspect/settings.hpp"
#include "tools/troupe/run.hpp"
#include <fmt/format.h>

// One actor, and what administrators do to actors and their processes.
namespace troupe::tools::inspect {

namespace {

namespace json = api::json;

/// 1 if a node has not done it.
int tell_done(const json::array& nodes, const std::string& format) {
  bool all = true;
  std::vector<json::object> rows;
  for (auto& each : nodes) {
    auto name = api::string_at(each, {"name"}), done = api::string_at(each, {"done"});
    auto error = api::string_at(each, {"error"});
    if (format != "table") rows.push_back(each.as_object());
    else if (error.empty()) fmt::print("{}: {}\n", name, done);
    else fmt::print(stderr, "{}: {}\n", name, error);
    all = all && error.empty();
  }
  if (format != "table") print_documents(rows, format);
  return all ? 0 : 1;
}

/// What is done to one actor.
int order(const inspect_settings& s, std::string_view verb, const std::string& parameters = {}) {
  auto cluster = open_inspector(s);
  if (!cluster) return complain(cluster.error());
  auto path = path_of(**cluster, s, verb);
  if (!path) return complain(in_words(path.error(), s));
  auto done = (*cluster)->post(*path + parameters, "{}");
  if (!done) return complain(in_words(done.error(), s));
  return tell_done({*done}, s.where.format);
}

/// What is done to one process or all.
int order_nodes(const inspect_settings& s, const std::string& what, std::chrono::seconds patience = usual_patience) {
  auto cluster = open_inspector(s, patience);
  if (!cluster) return complain(cluster.error());
  auto path = "/troupe/v1/inspect/" + what;
  if (!s.node.empty()) path += "&node=" + net::http::percent_encode(s.node);
  auto done = (*cluster)->post(path, "{}");
  if (!done) return complain(in_words(done.error(), s));
  json::array nodes;
  if (auto* all = api::array_at(*done, {"nodes"}))
    for (auto& each : *all) // Workers have no store: that is no failure.
      if (!s.node.empty() || api::string_at(each, {"error"}) != policies::inspection::no_store) nodes.push_back(each);
  return tell_done(nodes, s.where.format);
}

} // namespace

int show_actor(const inspect_settings& s) {
  auto cluster = open_inspector(s);
  if (!cluster) return complain(cluster.error());
  auto path = path_of(**cluster, s, "");
  if (!path) return complain(in_words(path.error(), s));
  auto found = (*cluster)->get(*path);
  if (!found) return complain(in_words(found.error(), s));
  print_document(*found, s.where.format == "table" ? "yaml" : s.where.format);
  return 0;
}

int restart_actor(const inspect_settings& s) { return order(s, "/restart"); }

int pause_actor(const inspect_settings& s) {
  return order(s, "/pause", fmt::format("&seconds={}", s.pause_seconds));
}

int resume_actor(const inspect_settings& s) { return order(s, "/resume"); }

int set_log_level(const inspect_settings& s) {
  return order_nodes(s, "log-level?level=" + net::http::percent_encode(s.level));
}

int take_snapshot(const inspect_settings& s) {
  constexpr std::chrono::seconds for_disks{60};
  return order_nodes(s, fmt::format("snapshot?shard={}", s.shard), for_disks);
}

} // namespace troupe::tools::inspect
