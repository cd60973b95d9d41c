#include "actors/proxy/network_policy/start_gate.hpp"
#include "policies/proxy/network_policy/policy.hpp"
#include <fmt/format.h>

namespace troupe::actors::network_policy {

namespace {

constexpr std::chrono::seconds hold_timeout{5};

/// Returns the name of a policy that selects the pod, or an empty string.
std::string_view selecting_policy(const api::object_table& all, const api::json::object& pod) {
  const api::json::object no_labels;
  const auto* labels = api::object_at(pod, {"labels"});
  const auto ns = api::string_at(pod, {"namespace"});
  for (const auto& each : all)
    if (each->ns() == ns && policies::network_policy::read_policy(*each).pods.matches(labels ? *labels : no_labels))
      return each->name();
  return {};
}

} // namespace

start_gate::start_gate(actor_core& owner, const api::object_table& policies)
    : owner_(owner), policies_(policies), timeout_(owner, "gate", [this] { release(true); }) {}

response_promise<std::string> start_gate::hold(const std::string& pod) {
  response_promise<std::string> response(owner_);
  waiting_.push_back({api::parse_or_empty(pod), std::max<std::uint64_t>(revision_, 1), response});
  release();
  return response;
}

void start_gate::policies_changed() {
  if (++revision_ == 1) release();
}

void start_gate::write_succeeded() {
  enforced_ = writing_;
  failure_.clear();
  release();
}

void start_gate::table_lost(std::string cause) {
  enforced_ = 0;
  failure_ = std::move(cause);
  release();
}

void start_gate::release(bool timed_out) {
  const auto result_for = [&](const waiting_pod& each) -> std::optional<std::string> {
    if (enforced_ >= each.revision) return "";
    if (revision_ == 0)
      return timed_out ? std::optional("the node has not received the NetworkPolicies yet") : std::nullopt;
    const auto policy = selecting_policy(policies_, each.pod);
    if (policy.empty()) return "";
    if (!failure_.empty()) return fmt::format("the node cannot enforce the NetworkPolicy {}: {}", policy, failure_);
    if (timed_out) return fmt::format("the node does not enforce the NetworkPolicy {} yet", policy);
    return std::nullopt;
  };
  std::erase_if(waiting_, [&](const waiting_pod& each) {
    const auto result = result_for(each);
    if (result) each.response.deliver(*result);
    return result.has_value();
  });
  waiting_.empty() ? timeout_.cancel() : timeout_.start(hold_timeout);
}

} // namespace troupe::actors::network_policy
