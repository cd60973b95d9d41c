#include "tools/chaos/live/live_run.hpp"
#include "tools/client/endpoint.hpp"
#include <filesystem>
#include <fmt/format.h>

// What is there only with real containers: their image, and services that answer.
namespace troupe::tools::chaos::live {

namespace {

constexpr std::uint16_t first_node_port = 30'100;
constexpr std::chrono::milliseconds answer_limit{3'000};

} // namespace

/// Into a host's store of images, whether its node has begun or not.
done live_run::load_image(std::uint64_t node) {
  if (!containers()) return {};
  // What runs on a host is not where we are.
  auto file = std::filesystem::absolute(options_.image).string();
  auto said = hosts_->call(node, {"image", "load", "--data-dir", hosts_->data(node), file});
  if (!said) return tl::make_unexpected(fmt::format("{}: {}", hosts_->name(node), said.error()));
  // "loaded <name>", one a line.
  auto line = said->substr(0, said->find('\n'));
  image_ = line.substr(line.rfind(' ') + 1);
  return {};
}

/// Clients of services are outside of the hosts: each host must answer for every service.
void live_run::place_services() {
  if (!containers()) return;
  pages_ = std::make_unique<api_servers>(loop_);
  for (std::uint32_t n = 0; n < scenario_.load.rollouts.deployments; ++n) {
    auto port = static_cast<std::uint16_t>(first_node_port + n);
    json::object service_port{{"port", 80}, {"targetPort", pod_port}, {"nodePort", port}};
    json::object spec{{"type", "NodePort"}, {"selector", {{"app", app_name(n)}}}};
    spec["ports"].emplace_array().push_back(std::move(service_port));
    post(load_path + "/services", manifest("v1", "Service", app_name(n), {}, std::move(spec)));
    for (auto& node : nodes_) {
      if (auto ok = pages_->add({.host = node.address, .port = port}); !ok) violated(ok.error());
    }
  }
}

/// Those whose deployment wants pods, once a look has seen that.
void live_run::look_at_services() {
  if (!pages_) return;
  for (auto& d : seen_["deployments"]) {
    if (api::int_at(d, {"spec", "replicas"}, 1) == 0) continue;
    auto name = api::string_at(d, {"metadata", "name"});
    for (std::uint32_t n = 0; n < scenario_.load.rollouts.deployments; ++n) {
      if (name != app_name(n)) continue;
      for (std::size_t node = 0; node < nodes_.size(); ++node) {
        ++looks_;
        auto page = n * nodes_.size() + node;
        pages_->call(page, {.path = "/index.html", .limit = answer_limit}, [=, this](const reply& r) {
          --looks_;
          if (r.ok()) return;
          look_failed_ = fmt::format("the Service {} does not respond at {}", app_name(n), nodes_[node].name);
        });
      }
    }
  }
}

} // namespace troupe::tools::chaos::live
