#include "actors/cluster/lifecycle/node_join.hpp"
#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/cluster/lifecycle/node_host.hpp"
#include "actors/cluster/lifecycle/node_network.hpp"
#include "actors/cluster/lifecycle/pki.hpp"
#include "actors/cluster/lifecycle/saved_state.hpp"
#include "net/certificates/files.hpp"
#include "net/certificates/signing_request.hpp"
#include "policies/cluster/interface/join_messages.hpp"
#include "policies/cluster/join/admission.hpp"
#include "policies/cluster/join/placement_fields.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/text/error.hpp"
#include <filesystem>
#include <fmt/format.h>

namespace troupe::actors::cluster {

namespace {

namespace certificates = net::certificates;
namespace fs = std::filesystem;
namespace joining = policies::joining;

constexpr std::uint64_t mib = 1 << 20, worker_space_min = 128 * mib, control_plane_space_min = 512 * mib;
constexpr std::chrono::milliseconds connect_timeout{5'000}, join_timeout{15'000}, join_backoff{500};
constexpr std::int64_t skew_shown = 60;

std::int64_t seconds_now(node_host& host) {
  return std::chrono::duration_cast<std::chrono::seconds>(host.now().time_since_epoch()).count();
}

void require_disk_space(const cluster_config& c, node_host& host) {
  const auto free = host.free_bytes(c.data_dir);
  auto least = c.components().has(joining::component::store) ? control_plane_space_min : worker_space_min;
  if (free >= least) return;
  throw command_error(fmt::format("not enough disk space: {} has {} MiB free, and this node needs {} MiB; free some "
                                  "space or choose another --data-dir",
                                  c.data_dir, free / mib, least / mib));
}

/// The join request contains the ports, so they are chosen first.
std::uint16_t settle_port(const cluster_config& c, const std::string& address, std::uint16_t wanted,
                          std::string_view flag, node_host& host) {
  if (wanted == 0) {
    // This range is below the ephemeral ports. Each node of a host starts its search elsewhere, so that it does not
    // take the port of a stopped node.
    constexpr std::size_t first = 20'000, count = 10'000;
    const auto begin = std::hash<std::string>{}(c.data_dir);
    for (std::size_t i = 0; i < count; ++i)
      if (auto port = static_cast<std::uint16_t>(first + (begin + i) % count);
          port != c.link_port && host.port_is_free(address, port))
        return port;
    throw command_error(fmt::format("no port is free; choose one with {}", flag));
  }
  if (host.port_is_free(address, wanted)) return wanted;
  throw command_error(fmt::format(
      "port {} is in use on this host: stop the process that uses it, or choose another with {}", wanted, flag));
}

/// The key is saved before the request, because the cluster recognizes a repeated join by it.
certificates::key own_key(const fs::path& file, node_host& host) {
  unwrap(host.disk().create_directory(file.parent_path()));
  if (host.disk().exists(file)) {
    const auto text = host.disk().load(file);
    if (text)
      if (auto there = certificates::key::from_pem(*text); there && there->is_private()) return std::move(*there);
    throw command_error(fmt::format("{}\nThe cluster recognizes this node by that key. Restore the file, or delete it "
                                    "to join as a new node; if the node has joined before, first run 'troupe node "
                                    "remove NAME' on a control-plane node.",
                                    text ? file.string() + " is damaged" : "cannot " + text.error().message()));
  }
  auto created = unwrap(certificates::key::make_ec());
  unwrap(host.disk().save_private(file, created.private_pem()));
  return created;
}

std::string skew_hint(std::int64_t theirs, node_host& host) {
  auto by = seconds_now(host) - theirs;
  if (theirs == 0 || (by <= skew_shown && by >= -skew_shown)) return {};
  return fmt::format("; the clock of this host is {} s {} that of the cluster: synchronize it, for example with NTP",
                     by < 0 ? -by : by, by < 0 ? "behind" : "ahead of");
}

void check_join_reply(const joining::join_reply& reply, const joining::join_request& request,
                      const joining::address& server, const std::string& ca_hash) {
  if (reply.node.components() != request.components())
    throw command_error(
        fmt::format("{}: the cluster ignored --components and registered this node as {}: upgrade the cluster, run "
                    "'troupe node remove {}', and join again",
                    joining::to_text(server), joining::short_text(reply.node.components()), request.name));
  if (certificates::public_key_hash(reply.authority) != ca_hash)
    throw command_error(joining::to_text(server) + ": the CA in the response does not match the join token");
}

bool is_transient(const cluster_response& response) { return response.code == 429 || response.code >= 500; }

/// Returns an error if another attempt could succeed, and throws it otherwise. The code is `unavailable` if the server
/// is unreachable or not ready.
task<error_or<joining::join_reply>> try_join(node_context context, const joining::address& server,
                                             const std::string& ca_hash, joining::join_request request,
                                             std::chrono::milliseconds left) {
  auto& host = context.host;
  const auto prefix = joining::to_text(server) + ": ";
  const cluster_request get_ca{server, {}, "GET", "ca", {}, std::min(left, connect_timeout)};
  const auto described = co_await context.send(get_ca);
  const auto info = cluster_info_in(described, ca_hash);
  if (!info) {
    const bool is_unavailable = !described || is_transient(*described);
    co_return failure(is_unavailable ? error_code::unavailable : error_code::unknown, prefix + info.error().message());
  }
  if (!info->placement && !joining::is_role_placement(request.components()))
    throw command_error(prefix +
                        "it runs a release without component placement: upgrade the cluster first, or use --roles");

  request.clock = seconds_now(host);
  const cluster_request post_join{server, {info->authority_pem, {}}, "POST",
                                  "join", joining::encode(request),  std::clamp(left, connect_timeout, join_timeout)};
  const auto response = co_await context.send(post_join);
  if (!response) co_return tl::make_unexpected(prefix + response.error().message() + skew_hint(info->clock, host));
  if (is_transient(*response)) co_return failure(error_code::unavailable, prefix + response->message());
  if (!response->ok()) throw command_error(response->message());
  auto reply = joining::decode_join_reply(response->body);
  if (!reply) throw command_error(prefix + reply.error().message());
  check_join_reply(*reply, request, server, ca_hash);
  if (const auto valid =
          certificates::verify(reply->certificate, reply->authority, certificates::purpose::client, host.now());
      !valid)
    throw command_error(fmt::format("{}the issued certificate is invalid: {}{}", prefix, valid.error().message(),
                                    skew_hint(info->clock, host)));
  co_return reply;
}

std::string describe_failed_join(std::vector<std::string> errors) {
  std::erase(errors, "");
  return fmt::format("cannot join through any control-plane node ({}); check that the cluster is running and that no "
                     "firewall blocks these addresses; if they have changed, run 'troupe token create' again",
                     fmt::join(errors, "; "));
}

task<joining::join_reply> find_and_join(node_context context, const joining::join_string& token,
                                        const cluster_config& config, joining::join_request request,
                                        const join_options& options) {
  auto deadline = context.steady_now() + options.limit;
  std::vector<std::string> errors(token.addresses.size());
  for (;;) {
    // The host may get its address during the wait.
    request.address = address_for_joining(config, token.addresses, context.host);
    bool all_unavailable = true;
    for (std::size_t i = 0; i < token.addresses.size(); ++i) {
      const auto left = context.time_until(deadline);
      if (left.count() <= 0) break;
      auto reply = co_await try_join(context, token.addresses[i], token.ca, request, left);
      if (reply) co_return std::move(*reply);
      errors[i] = reply.error().message();
      all_unavailable = all_unavailable && reply.error().code() == error_code::unavailable;
    }
    if (all_unavailable && options.keep_waiting) {
      if (!options.keep_waiting(describe_failed_join(errors))) break;
      deadline = context.steady_now() + options.limit;
    }
    if (context.time_until(deadline) <= join_backoff) break;
    co_await context.pause(join_backoff);
  }
  throw command_error(describe_failed_join(errors));
}

void save_credentials(const fs::path& data_dir, const joining::join_reply& r, const certificates::key& own,
                      node_host& host) {
  const auto directory = data_dir / "pki";
  save_key_files(directory, {r.authority, r.authority_key, r.service_account_key}, host.disk());
  unwrap(certificates::replace({r.certificate, own}, directory, "node", host.disk()));
  unwrap(host.disk().save_public(data_dir / "roster.json", policies::cluster::encode(r.nodes)));
}

void apply_join_reply(cluster_config& c, const joining::join_reply& r) {
  c.node_id = r.node.id;
  c.founder = false;
  c.node_name = r.node.name;
  c.generation = r.node.placed ? r.node.placed->generation : 0;
  c.pod_cidr = r.node.pod_cidr;
  c.cluster_id = r.settings.id;
  c.cluster_cidr = r.settings.cluster_cidr;
  c.service_cidr = r.settings.service_cidr;
  c.dns_address = r.settings.dns_address;
  c.domain = r.settings.domain;
  c.network = r.settings.network;
}

} // namespace

task<cluster_config> join_cluster(node_context context, cluster_config c, join_options o) {
  auto& host = context.host;
  const auto token = unwrap(joining::parse_join_string(o.join));
  c.place(o.components);
  const bool serves_api = o.components.has(joining::component::apiserver);
  require_disk_space(c, host);
  // Another node on this machine may have the usual ports.
  if (!o.link_port && !host.port_is_free(c.link_address, c.link_port)) c.link_port = 0;
  if (serves_api && o.api_port_may_differ && !host.port_is_free(c.api_listener().address, c.api_port)) c.api_port = 0;
  c.link_port = settle_port(c, c.link_address, o.link_port.value_or(c.link_port), "--link-port", host);
  if (serves_api) c.api_port = settle_port(c, c.api_listener().address, c.api_port, "--api-port", host);
  const auto key = own_key(fs::path(c.data_dir) / "pki/node.key", host);
  joining::join_request r;
  r.reloads_keys = true;
  r.token_id = token.id;
  r.secret = token.secret;
  r.program = host.version();
  r.name = c.node_name;
  r.placed = policies::cluster::placement{o.components, c.disabled, 0};
  r.link_port = c.link_port;
  r.api_port = serves_api ? c.api_port : std::uint16_t{0};
  r.signing_request = unwrap(certificates::make_signing_request(key, "troupe node"));
  r.expected = requested_settings(c);
  const auto reply = co_await find_and_join(context, token, c, r, o);
  // A node that only renews its expired certificate keeps its ID, so it must keep its store too.
  if (const auto known = load_instance(c.data_dir, host.disk()); !known || known->node_id != reply.node.id)
    unwrap(begin_initialization(c.data_dir, host));
  save_credentials(c.data_dir, reply, key, host);
  const auto flags = c;
  apply_join_reply(c, reply);
  unwrap(save_instance(c, host));
  unwrap(choose_node_addresses(c, flags, host));
  // A control-plane node of an older release ignores the expected settings.
  if (auto valid = joining::validate_network_flags(r.expected, reply.settings); !valid)
    throw command_error(valid.error().message());
  co_return c;
}

} // namespace troupe::actors::cluster
