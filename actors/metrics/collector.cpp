#include "actors/metrics/collector.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/health/problem_kind.hpp"
#include "actors/framework/node/kubelet.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/api/view.hpp"
#include <caf/actor_clock.hpp>
#include <spdlog/spdlog.h>

namespace troupe::actors::metrics {

namespace {

constexpr health::problem_kind node_metrics_missing{"NodeMetricsMissing", "Check the node's kubelet."};

namespace json = api::json;

std::shared_ptr<const node_figures> parse(const std::string& text) {
  const auto value = api::parse_stored(text);
  auto* all = value.if_object();
  if (!all) return nullptr;
  auto out = std::make_shared<node_figures>();
  if (auto* node = api::object_at(*all, {"node"})) out->node = *node;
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

struct usage_reader_state {
  static inline const char* name = "usage_reader";
};

task<> read_usage(stateful<usage_reader_state>* self, directory::directory_actor directory, std::string node,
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

/// Reads the usage of one node. A node can message any actor that has written to it, so the collector, which knows the
/// usage of all nodes, must not write to kubelets itself.
caf::behavior usage_reader(stateful<usage_reader_state>* self, const directory::directory_actor& directory,
                           const std::string& node, const collector_config& config) {
  tell_state(self, [node] { return json::object{{"node", node}}; });
  return {[=](run_atom) -> caf::result<std::string> {
    const auto promise = self->make_promise<std::string>();
    start_task(read_usage(self, directory, node, config, promise));
    return promise;
  }};
}

} // namespace

caf::result<shared<figures>> collector_state::read(const std::vector<std::string>& wanted) {
  struct gathering {
    figures all;
    std::size_t missing = 0;
  };
  auto g = std::make_shared<gathering>();
  auto answer = self->make_promise<shared<figures>>();
  g->missing = wanted.size() + 1;
  auto one_done = [=]() mutable {
    if (--g->missing == 0) answer.deliver(share(std::move(g->all)));
  };
  for (auto& node : wanted)
    ask(node, [=](const node_ptr& told) mutable {
      if (told) g->all.emplace(node, told);
      one_done();
    });
  one_done(); // Those that are known answer at once: the last word is here.
  return answer;
}

void collector_state::ask(const std::string& node, std::function<void(const node_ptr&)> then) {
  auto& e = nodes[node];
  auto now = self->clock().now();
  if (e.ever && e.waiting.empty() && now - e.asked < config.fresh) return then(e.known);
  e.waiting.push_back(std::move(then));
  if (e.waiting.size() > 1) return;
  e.asked = now;
  const auto reader = caf::actor(self->spawn(usage_reader, directory, node, config));
  // The handler keeps the reader alive.
  self->request(reader, 2 * (config.find_timeout + config.node_timeout), run_atom::value)
      .then(
          [this, node, reader](const std::string& text) {
            auto usage = parse(text);
            if (!usage) node_metrics_missing.record(*self, "nodes/" + node, "the response is not a JSON object");
            arrived(node, std::move(usage));
          },
          [this, node](caf::error& error) {
            // An unreachable node is reported as NotReady, but a failing runtime may affect only the metrics.
            if (nodes[node].known)
              spdlog::warn("metrics: node_omitted node={} why=\"{}\"", node, actors::text_of(error));
            arrived(node, nullptr);
          });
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
  return {[=](read_atom, const shared<std::vector<std::string>>& wanted) { return self->state.read(*wanted); }};
}

} // namespace troupe::actors::metrics
