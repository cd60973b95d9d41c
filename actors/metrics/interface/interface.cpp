#include "actors/metrics/interface/interface.hpp"
#include <caf/deserializer.hpp>
#include <caf/sec.hpp>
#include <caf/serializer.hpp>

namespace troupe::actors::metrics {

// The encoding is one JSON text: {"<node>": {"node": NodeMetrics, "pods": {"<namespace>/<name>": PodMetrics}}}.

caf::error inspect(caf::serializer& sink, shared<figures>& usage) {
  if (!usage) return caf::sec::invalid_argument;
  boost::json::object nodes;
  for (const auto& [name, reported] : *usage) {
    boost::json::object pods;
    for (const auto& [key, pod] : reported->pods)
      pods[key] = pod;
    nodes[name] = {{"node", reported->node}, {"pods", std::move(pods)}};
  }
  auto text = boost::json::serialize(nodes);
  return sink(text);
}

caf::error inspect(caf::deserializer& source, shared<figures>& usage) {
  std::string text;
  if (auto error = source(text)) return error;
  const auto nodes = api::parse_or_null(text);
  if (!nodes.is_object()) return caf::sec::invalid_argument;
  figures decoded;
  for (const auto& entry : nodes.get_object()) {
    const auto* node = api::object_at(entry.value(), {"node"});
    const auto* pods = api::object_at(entry.value(), {"pods"});
    if (!node || !pods) return caf::sec::invalid_argument;
    auto reported = std::make_shared<node_figures>();
    reported->node = *node;
    for (const auto& pod : *pods) {
      if (!pod.value().is_object()) return caf::sec::invalid_argument;
      reported->pods.emplace(std::string(pod.key()), pod.value().get_object());
    }
    decoded.emplace(std::string(entry.key()), std::move(reported));
  }
  usage = share(std::move(decoded));
  return caf::none;
}

} // namespace troupe::actors::metrics
