#include "policies/diagnostics/inspector/hops.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <ranges>
#include <set>

namespace troupe::policies::inspection {

namespace {

using step_span = std::span<const noted_step>;

bool is_write(stage what) { return what == stage::created || what == stage::written || what == stage::removed; }
bool is_commit(stage what) { return what == stage::committed || what == stage::bound; }

template <class Predicate> std::string node_of_last(step_span steps, Predicate matches) {
  for (const auto& step : steps | std::views::reverse)
    if (matches(step)) return step.node;
  return {};
}

/// The detail of a write ends with its user.
std::string caller_of(const noted_step& write, step_span before) {
  constexpr std::string_view node_user = "system:node:";
  const auto user = std::string_view(write.detail).substr(write.detail.rfind(' ') + 1);
  if (user.starts_with(node_user)) return std::string(user.substr(node_user.size()));
  if (user == "system:kube-scheduler") return node_of_last(before, [](auto& s) { return s.who == "scheduler"; });
  if (user == "system:kube-controller-manager" || user == "system:cloud-controller")
    return node_of_last(before, [](auto& s) { return s.what == stage::reconciled; });
  return {};
}

/// A component reads from its own node's watch cache if there is one. Otherwise any API server may serve it.
std::string caches_of(const noted_step& reaction, step_span all) {
  std::set<std::string> nodes;
  for (const auto& step : all)
    if (step.what == stage::told) nodes.insert(step.node);
  return nodes.contains(reaction.node) ? std::string() : text::join(nodes, ",");
}

std::string sender_of(step_span steps, std::size_t index) {
  const auto& step = steps[index];
  const auto same_revision = [&](bool (*is)(stage)) {
    return node_of_last(steps, [&](auto& s) { return s.revision == step.revision && is(s.what); });
  };
  if (is_write(step.what)) return caller_of(step, steps.first(index));
  if (is_commit(step.what)) return same_revision(is_write);
  if (step.what == stage::told) return same_revision(is_commit);
  // A controller's step with a revision is the creation of this object, which its owner caused.
  const bool reacts =
      step.what == stage::scheduled || step.what == stage::seen || (step.what == stage::reconciled && !step.revision);
  return reacts ? caches_of(step, steps) : std::string();
}

} // namespace

std::string origin_of(step_span steps, std::size_t index) {
  auto sender = sender_of(steps, index);
  if (sender == steps[index].node) sender.clear();
  return sender;
}

} // namespace troupe::policies::inspection
