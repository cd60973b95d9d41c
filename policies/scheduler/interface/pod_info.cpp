#include "policies/scheduler/interface/pod_info.hpp"
#include "policies/api/node_features.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/services/port_protocol.hpp"
#include <algorithm>
#include <map>

namespace troupe::policies::scheduling {

namespace {

std::vector<std::string> to_strings(api::string_list list) { return {list.begin(), list.end()}; }

std::optional<api::label_selector::op> operator_of(std::string_view name) {
  using op = api::label_selector::op;
  if (name == "In") return op::in;
  if (name == "NotIn") return op::not_in;
  if (name == "Exists") return op::exists;
  if (name == "DoesNotExist") return op::does_not_exist;
  if (name == "Gt") return op::greater_than;
  if (name == "Lt") return op::less_than;
  return std::nullopt;
}

node_term term_of(corev1::node_selector_term term, std::int64_t weight) {
  node_term out;
  out.weight = weight;
  out.never = term.match_expressions().empty() && term.match_fields().empty();
  // In the order of their keys, each requirement is appended instead of inserted.
  std::multimap<std::string_view, corev1::node_selector_requirement> by_key;
  for (const auto expression : term.match_expressions())
    by_key.emplace(expression.key(), expression);
  for (auto& [key, expression] : by_key)
    if (const auto op = operator_of(expression.operator_()))
      out.labels.add({std::string(key), *op, to_strings(expression.values())});
    else
      out.never = true;
  for (const auto field : term.match_fields()) {
    const auto op = field.operator_();
    if (field.key() != "metadata.name" || (op != "In" && op != "NotIn")) out.never = true;
    out.fields.push_back({op == "NotIn", to_strings(field.values())});
  }
  return out;
}

void read_affinity(corev1::pod_spec spec, pod_info& out) {
  if (const auto selector = spec.node_selector(); !selector.empty())
    out.node_selector = api::label_selector::from_labels(selector);
  const auto affinity = spec.affinity().node_affinity();
  if (const auto required = affinity.required_during_scheduling_ignored_during_execution())
    out.required = node_terms_of(required);
  for (const auto term : affinity.preferred_during_scheduling_ignored_during_execution())
    if (term.preference() && term.weight() != 0) out.preferred.push_back(term_of(term.preference(), term.weight()));
}

void read_ports(corev1::container container, pod_info& out) {
  for (const auto port : container.ports())
    if (port.host_port() > 0)
      out.ports.push_back({std::string(port.host_ip().empty() ? "0.0.0.0" : port.host_ip()),
                           std::string(services::port_protocol(port)), port.host_port()});
}

void read_claims(corev1::pod_spec spec, pod_info& out) {
  for (const auto volume : spec.volumes())
    if (volume.ephemeral())
      out.claims.push_back({out.key.name + "-" + std::string(volume.name()), true});
    else if (const auto claim = volume.persistent_volume_claim().claim_name(); !claim.empty())
      out.claims.push_back({std::string(claim), false});
}

/// Whether the replicas of such an owner are spread although nobody asks for it.
bool is_spread(std::string_view kind) {
  return kind == "ReplicaSet" || kind == "StatefulSet" || kind == "ReplicationController";
}

/// Reads what a pod takes from its node, and what it means for other pods.
std::shared_ptr<pod_info> read_footprint(const api::object_ptr& pod) {
  auto out = std::make_shared<pod_info>();
  const corev1::pod_spec spec = pod->spec();
  const corev1::pod_status status = pod->status();
  out->object = pod;
  out->key = pod->key();
  out->uid = pod->uid();
  out->node_name = spec.node_name();
  out->nominated_node = status.nominated_node_name();
  out->start_time = status.start_time();
  out->priority = spec.priority().value_or(0);
  out->preempts = spec.preemption_policy() != "Never";
  out->deleting = pod->deleting();
  out->requests = pod_requests(spec, missing_requests::count_as_zero);
  out->scored_requests = pod_requests(spec, missing_requests::count_as_default);
  for (const auto container : spec.init_containers())
    if (api::is_sidecar(container)) read_ports(container, *out);
  for (const auto container : spec.containers())
    read_ports(container, *out);
  read_claims(spec, *out);
  out->neighbours = read_neighbours(spec, out->key.ns);
  if (const metav1::owner_reference owner = pod->controller_owner(); is_spread(owner.kind()))
    out->replicas_of = owner.uid();
  return out;
}

} // namespace

bool toleration::tolerates(const taint& t) const noexcept {
  if (!effect.empty() && effect != t.effect) return false;
  if (!key.empty() && key != t.key) return false;
  return exists || value == t.value;
}

bool host_port::conflicts(const host_port& o) const noexcept {
  if (port != o.port || protocol != o.protocol) return false;
  return ip == o.ip || ip == "0.0.0.0" || o.ip == "0.0.0.0";
}

bool node_term::matches(std::string_view node_name, const api::json::object& node_labels) const {
  if (never || !labels.matches(node_labels)) return false;
  return std::all_of(fields.begin(), fields.end(), [&](auto& f) {
    return (std::find(f.names.begin(), f.names.end(), node_name) != f.names.end()) != f.negated;
  });
}

std::vector<node_term> node_terms_of(corev1::node_selector selector) {
  std::vector<node_term> out;
  for (const auto term : selector.node_selector_terms())
    out.push_back(term_of(term, 0));
  return out;
}

pod_ptr pod_info::bound_to(std::string node) const {
  auto out = std::make_shared<pod_info>(*this);
  out->node_name = std::move(node);
  return out;
}

pod_ptr make_bound_pod_info(const api::object_ptr& pod) { return read_footprint(pod); }

pod_ptr make_pod_info(const api::object_ptr& pod) {
  auto out = read_footprint(pod);
  const corev1::pod_spec spec = pod->spec();
  for (const auto gate : spec.scheduling_gates())
    out->scheduling_gates.emplace_back(gate.name());
  for (const auto t : spec.tolerations())
    out->tolerations.push_back(
        {std::string(t.key()), std::string(t.value()), std::string(t.effect()), t.operator_() == "Exists"});
  for (const auto container : api::init_and_regular_containers(spec))
    out->images.push_back(image_name(container.image()));
  read_affinity(spec, *out);
  out->features = api::features_to_run(spec);
  out->spread = read_spread(spec, pod->labels(), out->key.ns);
  return out;
}

std::string image_name(std::string_view image) {
  auto colon = image.rfind(':'), slash = image.rfind('/');
  bool tagged = colon != image.npos && (slash == image.npos || colon > slash);
  return std::string(image) + (tagged ? "" : ":latest");
}

bool needs_new_attempt(const pod_info& before, const pod_info& after) {
  return before.uid != after.uid || !text::equal_json(before.object->spec(), after.object->spec()) ||
         !text::equal_json(before.object->labels(), after.object->labels());
}

} // namespace troupe::policies::scheduling
