#include "actors/metrics/collector.hpp"
#include "actors/framework/base/completion.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/node/kubelet.hpp"
#include "policies/api/untrusted_json.hpp"
#include "policies/api/view.hpp"
#include "policies/framework/health/problems/node_metrics_missing.hpp"
#include <caf/actor_clock.hpp>
#include <spdlog/spdlog.h>

namespace troupe::actors::metrics {

namespace {

namespace json = api::json;

std::shared_ptr<const node_figures> parse(const std::string& sender, const std::string& text) {
  constexpr std::size_t usage_bytes_max = std::size_t{4} << 20; // A pod takes about 400 bytes.
  if (text.size() > usage_bytes_max) return nullptr;
  const auto all = api::parse_untrusted(text);
  if (!all) return nullptr;
  auto out = std::make_shared<node_figures>();
  if (auto* node = api::object_at(*all, {"node"})) out->node = *node;
  // Pods need no such correction, because the API server looks for a pod only in the report of its node.
  if (!out->node.empty()) api::ensure_object(out->node, {"metadata"})["name"] = sender;
  if (auto* pods = api::array_at(*all, {"pods"}))
    for (auto& each : *pods) {
      auto* pod = each.if_object();
      if (!pod) continue;
      const api::object_view metrics(pod);
      auto key = std::string(metrics.ns()).append("/").append(metrics.name());
      out->pods.emplace(std::move(key), *pod);
    }
  return out;
}

using read_usage_atom = caf::atom_constant<caf::atom("read_usage")>;

using usage_reader_actor = caf::typed_actor<
    /// Responds with the kubelet's report, and exits.
    caf::replies_to<read_usage_atom>::with<std::string>>;

struct usage_reader_state {
  static inline const char* name = "usage_reader";
  using self_pointer = stateful<usage_reader_state, usage_reader_actor::base>*;
};

task<> read_usage(usage_reader_state::self_pointer self, directory::directory_actor directory, std::string node,
                  collector_config config, response_promise<std::string> promise) {
  try {
    const auto target =
        co_await directory::client(self->core(), directory, config.find_timeout).find(roles::kubelet_of(node));
    auto usage = co_await kubelet::kubelet_client(self->core(), target, config.node_timeout).usage();
    promise.deliver(std::move(usage));
  } catch (const request_error& error) {
    promise.deliver(error.cause());
  }
  self->quit();
}

/// Reads the usage of one node. It keeps the address of the collector, which knows the usage of all nodes, from
/// kubelets.
usage_reader_actor::behavior_type usage_reader(usage_reader_state::self_pointer self,
                                               const directory::directory_actor& directory, const std::string& node,
                                               const collector_config& config) {
  tell_state(self, [node] { return json::object{{"node", node}}; });
  return {[=](read_usage_atom) -> caf::result<std::string> {
    const auto promise = self->make_promise<std::string>();
    start_task(read_usage(self, directory, node, config, promise));
    return promise;
  }};
}

} // namespace

task<shared<figures>> collector_state::read(shared<std::vector<std::string>> wanted) {
  figures all;
  std::vector<task<>> reads;
  for (const auto& node : *wanted)
    reads.push_back(add_usage(node, all));
  co_await when_all(std::move(reads));
  co_return share(std::move(all));
}

task<> collector_state::add_usage(const std::string& node, figures& all) {
  auto& e = nodes[node];
  auto usage = e.known;
  if (!e.ever || !e.waiting.empty() || self->clock().now() - e.asked >= config.fresh) {
    completion<node_ptr> refreshed;
    e.waiting.emplace_back(refreshed.callback());
    if (e.waiting.size() == 1) start_task(refresh(node));
    usage = co_await refreshed;
  }
  if (usage) all.emplace(node, usage);
}

task<> collector_state::refresh(std::string node) {
  nodes[node].asked = self->clock().now();
  const auto reader = self->spawn(usage_reader, directory, node, config);
  const auto timeout = 2 * (config.find_timeout + config.node_timeout);
  const auto text = co_await self->request(reader, timeout, read_usage_atom::value).or_error();
  auto usage = text ? parse(node, *text) : nullptr;
  if (text && !usage)
    health::reporter(*self).record(health::node_metrics_missing, "nodes/" + node,
                                   "the response is not a JSON object of at most 4 MiB");
  // An unreachable node is reported as NotReady, but a failing runtime may affect only the metrics.
  if (!text && nodes[node].known)
    spdlog::warn("metrics: node_omitted node={} why=\"{}\"", node, actors::text_of(text.error()));
  arrived(node, std::move(usage));
}

void collector_state::arrived(const std::string& node, node_ptr answer) {
  auto& e = nodes[node];
  e.known = std::move(answer);
  e.ever = true;
  auto known = e.known;
  for (auto& then : std::exchange(e.waiting, {}))
    then(known);
  // Of nodes that nobody asks for any more, nothing stays.
  constexpr int forgotten = 100;
  std::erase_if(nodes, [&](auto& each) {
    return each.second.waiting.empty() && self->clock().now() - each.second.asked > forgotten * config.fresh;
  });
}

namespace {

json::object describe(const collector_state& s) {
  return {{"nodes", listed(s.nodes, [](auto& each) {
             auto& [node, e] = each;
             return json::object{
                 {"node", node}, {"pods", e.known ? e.known->pods.size() : 0}, {"waiting", e.waiting.size()}};
           })}};
}

} // namespace

metrics_actor::behavior_type collector(collector_state::self_pointer self, const directory::directory_actor& directory,
                                       collector_config config) {
  self->state.directory = directory;
  self->state.config = config;
  directory::offer(directory, roles::metrics_collector, self);
  tell_state(self, [self] { return describe(self->state); });
  return {[=](read_atom, const shared<std::vector<std::string>>& wanted) {
    return self->respond_with(self->state.read(wanted));
  }};
}

} // namespace troupe::actors::metrics
