#include "policies/cluster/join/admission.hpp"
#include "policies/api/time.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/cluster/join/placement_change.hpp"
#include "policies/proxy/interface/subnet.hpp"
#include "policies/text/formats.hpp"
#include <algorithm>
#include <charconv>
#include <fmt/format.h>

namespace troupe::policies::joining {

namespace {

using cluster::node_record;

/// Some certificates are backdated by only five minutes, so a clock that is further behind would reject them.
constexpr std::int64_t skew_max = 240;
/// "system:node:" and the name must fit into a certificate's common name (RFC 5280, ub-common-name: 64).
constexpr std::size_t name_max = 52;
constexpr std::string_view new_token = "create a new one with 'troupe token create' on a control-plane node";

api::failure refused(api::status s) { return api::failure(std::move(s)); }

api::status forbidden(std::string message) { return {403, "Forbidden", std::move(message)}; }
api::status taken(std::string message) { return {409, "Conflict", std::move(message)}; }

struct version_number {
  int major = 0, minor = 0;
};

std::optional<version_number> parse_version(std::string_view text) {
  version_number v;
  auto* end = text.data() + text.size();
  auto first = std::from_chars(text.data(), end, v.major);
  if (first.ec != std::errc() || first.ptr == end || *first.ptr != '.') return std::nullopt;
  auto second = std::from_chars(first.ptr + 1, end, v.minor);
  if (second.ec != std::errc() || v.major < 0 || v.minor < 0) return std::nullopt;
  if (second.ptr != end && *second.ptr != '.') return std::nullopt;
  return v;
}

api::result<void> check_components(const join_request& r, const token_record& token) {
  if (r.components().empty())
    return refused(api::bad_request("the node requests no component: use --roles or --components"));
  if (token.allowed().has_all(r.components())) return {};
  return refused(forbidden(fmt::format("the token is for {} nodes, but this node requests {}: join with {}, or create "
                                       "another token with 'troupe token create {}'",
                                       short_text(token.allowed()), short_text(r.components()),
                                       placement_flag(token.allowed()), placement_flag(r.components()))));
}

bool has_custom_placement(const node_record& node) { return !node.removed && !is_role_placement(node.components()); }

/// A placement that roles cannot express and a node that knows only roles must not meet, whichever joins later.
api::result<void> check_releases(const join_request& r, const cluster_view& c) {
  const auto wanted = r.components();
  if (r.placed && is_role_placement(wanted)) return {};
  if (r.placed) return check_upgraded(c.nodes, wanted.has_any(cluster::trusted_components));
  for (const auto& node : c.nodes)
    if (has_custom_placement(node) && (r.control_plane || node.control_plane))
      return refused(api::bad_request(fmt::format("troupe on this host does not support component placement, which {} "
                                                  "uses: install the version that the cluster runs",
                                                  node.name)));
  return {};
}

/// Returns the name and pod CIDR of each Node that does not come from a present or former member.
std::vector<node_record> stock_nodes_in(const cluster_view& c) {
  std::vector<node_record> out;
  for (const auto& object : c.node_objects) {
    const auto cidr = corev1::node(*object).spec().pod_cidr();
    if (std::ranges::none_of(c.nodes, [&](const auto& n) { return n.name == object->name() && n.pod_cidr == cidr; }))
      out.push_back({.name = std::string(object->name()), .pod_cidr = std::string(cidr)});
  }
  return out;
}

api::result<void> check_name(const join_request& r, const cluster_view& c) {
  if (auto valid = validate_node_name(r.name); !valid) return refused(api::bad_request(valid.error().message()));
  for (auto& n : c.nodes)
    if (!n.removed && n.name == r.name)
      return refused(taken(fmt::format("the name {0} is taken by a node of the cluster (id {1}, {2}): choose another "
                                       "with --node-name, or remove the old node with 'troupe node remove {0}'",
                                       r.name, n.id, n.address)));
  if (std::ranges::count(stock_nodes_in(c), r.name, &node_record::name) > 0)
    return refused(taken(fmt::format("the name {0} is taken by a Node that does not run Troupe: choose another with "
                                     "--node-name, or stop its kubelet and run 'kubectl delete node {0}'",
                                     r.name)));
  return {};
}

} // namespace

error_or<> validate_node_name(const std::string& name) {
  if (auto errors = validation::is_dns_subdomain(name); !errors.empty())
    return failure(
        fmt::format("\"{}\" is not a valid node name: {}; choose another with --node-name", name, errors.front()));
  if (name.size() > name_max)
    return failure(
        fmt::format("the node name \"{}\" is too long: the limit is {} characters; choose another with --node-name",
                    name, name_max));
  return {};
}

error_or<> validate_network_flags(const cluster_settings& expected, const cluster_settings& actual) {
  for (const auto& [flag, member] : {std::pair("--cluster-cidr", &cluster_settings::cluster_cidr),
                                     std::pair("--service-cidr", &cluster_settings::service_cidr),
                                     std::pair("--cluster-domain", &cluster_settings::domain),
                                     std::pair("--network", &cluster_settings::network)})
    // A flag from before the change to dual-stack names only the primary CIDR.
    if (!(expected.*member).empty() && expected.*member != actual.*member &&
        expected.*member != services::primary_item(actual.*member))
      return failure(
          fmt::format("{} is {}, but the cluster was created with {} and this cannot be changed; remove the flag",
                      flag, expected.*member, actual.*member));
  return {};
}

error_or<> validate_join_network(const join_request& request, const cluster_settings& actual) {
  if ((actual.network == "wireguard" && !request.wireguard) || (actual.network == "vxlan" && !request.vxlan))
    return failure(
        fmt::format("troupe on this host does not support --network {}: install the version that the cluster runs",
                    actual.network));
  if (services::has_ipv6(actual.cluster_cidr) && !request.ipv6)
    return failure("troupe on this host does not support IPv6: install the version that the cluster runs");
  if (const auto family = text::family_of(request.address); services::item_for(family, actual.cluster_cidr).empty())
    return failure(
        fmt::format("the cluster does not use {}, so the node address {} is unusable; set another with --node-ip",
                    text::name_of(family), request.address));
  return validate_network_flags(request.expected, actual);
}

api::result<void> check_token(const token_record* token, std::int64_t now) {
  if (!token)
    return refused(api::unauthorized(fmt::format("the token is unknown or its secret is wrong: {}", new_token)));
  if (expired(*token, now))
    return refused(api::unauthorized(
        fmt::format("the token {} expired at {}: {}", token->id,
                    api::format_time(api::time_point(std::chrono::seconds(token->expires))), new_token)));
  return {};
}

fit version_fit(std::string_view node, std::string_view cluster) {
  auto n = parse_version(node), c = parse_version(cluster);
  if (!n || !c) return fit::unreadable;
  if (n->major != c->major) return n->major < c->major ? fit::too_old : fit::too_new;
  if (n->minor < c->minor - 1) return fit::too_old;
  return n->minor > c->minor + 1 ? fit::too_new : fit::good;
}

api::result<void> check_fit(const join_request& r, const cluster_view& c) {
  if (r.protocol != protocol_version)
    return refused(api::bad_request(
        fmt::format("the node uses join protocol {} and this cluster uses {}: install troupe {} on that host",
                    r.protocol, protocol_version, c.program)));
  auto by = r.clock - c.now;
  if (by > skew_max || by < -skew_max)
    return refused(api::bad_request(fmt::format("the clock of this host is {} s {} that of the cluster ({}): "
                                                "synchronize it, for example with NTP, and try again",
                                                by < 0 ? -by : by, by < 0 ? "behind" : "ahead of",
                                                api::format_time(api::time_point(std::chrono::seconds(c.now))))));
  switch (version_fit(r.program, c.program)) {
  case fit::good:
    return {};
  case fit::too_old:
    return refused(api::bad_request(
        fmt::format("troupe {0} on this host is too old for the cluster, which runs {1}: install troupe {1}", r.program,
                    c.program)));
  case fit::too_new:
    return refused(api::bad_request(
        fmt::format("troupe {0} on this host is too new for the cluster, which runs {1}: install troupe {1} here, or "
                    "upgrade the cluster first",
                    r.program, c.program)));
  case fit::unreadable:
    break;
  }
  return refused(api::bad_request(fmt::format("\"{}\" is not a troupe version", r.program)));
}

std::uint64_t next_id(const std::vector<node_record>& nodes, std::uint64_t last) {
  for (auto& n : nodes) last = std::max(last, n.id);
  return last + 1;
}

std::optional<std::string> free_pod_range(const std::string& cluster_cidr, const std::vector<node_record>& nodes,
                                          std::uint64_t restores) {
  auto whole = network::parse_subnet(services::primary_item(cluster_cidr));
  if (!whole) return std::nullopt;
  std::vector<network::subnet> used;
  for (auto& n : nodes)
    if (auto s = n.removed ? std::nullopt : network::parse_subnet(n.pod_cidr)) used.push_back(*s);
  std::sort(used.begin(), used.end());
  const auto count = network::node_capacity(cluster_cidr);
  auto next = used.begin();
  // Steps of the golden ratio keep the starting points of successive restores far apart.
  for (auto i = static_cast<std::uint32_t>(restores * 618 % 1000 * count / 1000); i < count; ++i) {
    const auto candidate = network::node_cidr(*whole, i);
    // Both lists go upwards: what ends before the candidate matters no more.
    while (next != used.end() && next->base < candidate.base && !next->overlaps(candidate))
      ++next;
    if (next == used.end() || !next->overlaps(candidate)) return network::to_text(candidate);
  }
  return restores > 0 ? free_pod_range(cluster_cidr, nodes) : std::nullopt;
}

bool is_free_pod_range(const std::string& pod_cidr, const std::vector<node_record>& nodes) {
  const auto wanted = network::parse_subnet(pod_cidr);
  return wanted && std::ranges::none_of(nodes, [&](const auto& node) {
           const auto used = node.removed ? std::nullopt : network::parse_subnet(node.pod_cidr);
           return used && used->overlaps(*wanted);
         });
}

error_or<node_record> readmit(const cluster::node_identity& node, const renew_request& request,
                              const cluster_view& view) {
  if (node.control_plane) return failure("it is a control-plane node of the replaced cluster");
  if (request.pod_cidr.empty() || !request.placed) return failure("its release cannot be readmitted");
  auto holders = stock_nodes_in(view);
  holders.insert(holders.end(), view.nodes.begin(), view.nodes.end());
  if (std::ranges::any_of(holders, [&](const auto& other) { return !other.removed && other.name == node.name; }))
    return failure("another node has its name");
  const auto whole = network::parse_subnet(services::primary_item(view.cluster_cidr));
  const auto own = network::parse_subnet(request.pod_cidr);
  const auto capacity = network::node_capacity(view.cluster_cidr);
  bool is_valid = false;
  for (std::uint32_t i = 0; whole && !is_valid && i < capacity; ++i) is_valid = own == network::node_cidr(*whole, i);
  if (!is_valid) return failure("its pod CIDR is not one of this cluster");
  if (!is_free_pod_range(request.pod_cidr, holders))
    return failure("another node has its pod CIDR " + request.pod_cidr);
  node_record out{.id = node.id, .name = node.name, .pod_cidr = request.pod_cidr, .joined = view.now};
  out.placed = request.placed;
  out.place(request.placed->components & cluster::worker_components);
  return renewed_record(std::move(out), request).map_error([](const api::status& status) { return status.message; });
}

api::result<node_record> admit(const join_request& r, const token_record* token, const cluster_view& c,
                               const node_record* known) {
  if (auto ok = check_token(token, c.now); !ok) return api::failure(ok.error());
  if (auto ok = check_fit(r, c); !ok) return api::failure(ok.error());
  if (auto ok = check_components(r, *token); !ok) return api::failure(ok.error());
  if (known && !known->removed && known->name == r.name && known->components() == r.components()) return *known;
  if (token->uses_left == 0)
    return refused(api::unauthorized(fmt::format("the token {} has no uses left: {}", token->id, new_token)));
  if (auto ok = check_name(r, c); !ok) return api::failure(ok.error());
  if (auto ok = check_releases(r, c); !ok) return api::failure(ok.error());
  const bool serves_api = r.components().has(component::apiserver);
  if (r.link_port == 0 || (serves_api && r.api_port == 0))
    return refused(api::bad_request("the node did not report its link port"));
  auto holders = stock_nodes_in(c);
  holders.insert(holders.end(), c.nodes.begin(), c.nodes.end());
  auto range = free_pod_range(c.cluster_cidr, holders, c.last_id / ids_skipped_by_restore);
  if (!range)
    return refused(api::service_unavailable(
        fmt::format("all pod CIDRs in the cluster's {} are allocated: remove unused nodes with 'troupe node remove'",
                    c.cluster_cidr)));
  node_record out;
  out.id = next_id(c.nodes, c.last_id);
  out.name = r.name;
  out.control_plane = r.control_plane;
  out.worker = r.worker;
  if (r.placed) {
    out.placed = cluster::placement{{}, r.placed->disabled, 0};
    out.place(r.placed->components);
  }
  out.address = r.address;
  out.link_port = r.link_port;
  out.api_port = serves_api ? r.api_port : std::uint16_t{0};
  out.pod_cidr = std::move(*range);
  out.version = r.program;
  out.joined = c.now;
  out.encryption = out.control_plane && r.encryption;
  if (r.key_rotation) out.keys.emplace().reloads = r.reloads_keys;
  return out;
}

api::result<node_record> renewed_record(node_record node, const renew_request& r) {
  if (!r.placed && has_custom_placement(node))
    return refused(api::bad_request("troupe on this host does not support component placement, which this node uses: "
                                    "install the version that the cluster runs"));
  if (!r.address.empty()) node.address = r.address;
  if (r.link_port != 0) node.link_port = r.link_port;
  if (node.has(component::apiserver) && r.api_port != 0) node.api_port = r.api_port;
  node.version = r.program;
  auto keys = node.keys.value_or(cluster::key_status{});
  if (r.running_keys.number > keys.running.number) keys.running = r.running_keys;
  if (keys.running.number >= keys.wanted.number) keys.deferred = keys.revoked = false;
  keys.reloads = r.reloads_keys;
  node.keys = r.key_rotation ? std::optional(keys) : std::nullopt;
  if (!r.placed) {
    node.placed.reset();
    return node;
  }
  // A node ignores a record that is older than its own copy, as after a restore. The record must overtake that copy.
  const auto stored = node.placed ? node.placed->generation : 0;
  if (!node.placed || node.placed->disabled != r.placed->disabled || r.placed->generation > stored)
    node.placed = cluster::placement{node.components(), r.placed->disabled, std::max(stored, r.placed->generation) + 1};
  return node;
}

api::result<node_record> may_remove(const std::string& name, const std::vector<node_record>& nodes) {
  const node_record* found = nullptr;
  int control_planes = 0;
  for (auto& n : nodes) {
    if (n.removed) continue;
    control_planes += n.control_plane;
    if (n.name == name) found = &n;
  }
  if (!found) return refused(api::not_found({"", "nodes"}, name));
  if (found->control_plane && control_planes == 1)
    return refused(taken(fmt::format("{} is the only control-plane node, so the cluster would stop without it; join "
                                     "another control-plane node first, or run 'troupe node reset' on it",
                                     name)));
  if (std::ranges::any_of(nodes, has_custom_placement)) {
    auto gone = *found;
    gone.removed = true;
    if (auto ok = check_needs(nodes, gone); !ok) return api::failure(ok.error());
  }
  return *found;
}

bool failure_limit::may_try(const std::string& address, queueing::instant now) {
  auto one = each_.find(address);
  return all_.available(now) >= 1 && (one == each_.end() || one->second.available(now) >= 1);
}

void failure_limit::failed(const std::string& address, queueing::instant now) {
  if (each_.size() >= addresses_max)
    std::erase_if(each_, [&](auto& e) { return e.second.available(now) >= each_burst; });
  // With more guessers than are worth remembering the common bound holds alone.
  if (each_.size() < addresses_max || each_.contains(address))
    (void)each_.try_emplace(address, each_per_second, each_burst).first->second.try_take(now);
  (void)all_.try_take(now);
}

} // namespace troupe::policies::joining
