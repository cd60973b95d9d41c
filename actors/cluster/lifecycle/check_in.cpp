#include "actors/cluster/lifecycle/check_in.hpp"
#include "actors/cluster/lifecycle/clock_step.hpp"
#include "actors/cluster/lifecycle/node_network.hpp"
#include "actors/cluster/lifecycle/node_placement.hpp"
#include "actors/cluster/lifecycle/saved_state.hpp"
#include "actors/cluster/link/liveness.hpp"
#include "actors/cluster/link/transport.hpp"
#include "net/certificates/files.hpp"
#include "net/certificates/signing_request.hpp"
#include "policies/api/time.hpp"
#include "policies/cluster/interface/join_messages.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/framework/identity.hpp"
#include "policies/framework/peer_error.hpp"
#include "policies/text/address.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

namespace certificates = net::certificates;
namespace fs = std::filesystem;
namespace joining = policies::joining;
using policies::cluster::component;

constexpr auto check_in_timeout = std::chrono::milliseconds(1500);
constexpr std::string_view join_again = "run 'troupe token create' on a control-plane node, and then "
                                        "'troupe join TOKEN' on this node";

task<error_or<cluster_response>> post_renew(node_context context, const joining::address& server,
                                            const trust& credentials, const joining::renew_request& request,
                                            std::chrono::milliseconds timeout) {
  return context.send({server, credentials, "POST", "renew", joining::encode(request), timeout});
}

policies::peer_error error_of(const cluster_response& response) {
  return policies::peer_error_in(api::parse_or_null(response.body));
}

void throw_if_clone(const error_or<cluster_response>& response) {
  if (response && response->code == 400 && error_of(*response) == policies::peer_error::node_cloned)
    throw command_error(troupe::error(error_code::cloned, response->message()));
}

error_or<joining::renew_reply> reply_in(const error_or<cluster_response>& response) {
  if (!response) return failure(response.error());
  if (!response->ok()) return failure(response->message());
  return joining::decode_renew_reply(response->body);
}

/// A copy of the only API server host can learn of the original only at the node's former address.
task<> check_former_address(node_context context, const cluster_config& c, const trust& credentials,
                            joining::renew_request request) {
  constexpr std::chrono::milliseconds timeout{500};
  const auto roster = saved_roster(c.data_dir, context.host.disk());
  const auto own = std::ranges::find(roster, c.node_id, &policies::cluster::node_record::id);
  if (own == roster.end() || own->api_port == 0 || own->address == c.node_ip) co_return;
  const joining::address former{own->address, own->api_port};
  const auto response = co_await post_renew(context, former, credentials, request, timeout);
  throw_if_clone(response);
}

} // namespace

bool says_removed(const cluster_response& response) {
  return response.code == 401 && error_of(response) == policies::peer_error::node_removed;
}

std::vector<joining::address> api_servers(const cluster_config& c, bool own, node_disk& disk) {
  std::vector<joining::address> out;
  if (own && c.components().has(component::apiserver))
    out.push_back({local_address(c.api_listener().address), c.api_port});
  const auto roster = saved_roster(c.data_dir, disk);
  for (const std::size_t rank : {0U, 1U})
    for (const auto& n : roster) {
      if (n.id == c.node_id || !n.has(component::apiserver) || n.api_port == 0) continue;
      const auto addresses = n.candidate_addresses();
      if (rank < addresses.size()) out.push_back({addresses[rank], n.api_port});
    }
  return out;
}

error_or<trust> trust_of(const cluster_config& c, node_disk& disk) {
  auto folder = fs::path(c.data_dir) / "pki";
  auto authority = disk.load(folder / "ca.crt");
  if (!authority) return tl::make_unexpected(authority.error().message());
  auto own = certificates::load_credential(folder, "node", disk);
  if (!own) return tl::make_unexpected(own.error().message());
  return trust{std::move(*authority), std::move(*own)};
}

joining::renew_request renew_request_of(const cluster_config& c, node_host& host) {
  joining::renew_request r;
  r.program = host.version();
  r.reloads_keys = true;
  r.address = c.node_ip;
  r.pod_cidr = c.pod_cidr;
  r.link_port = c.link_port;
  r.api_port = c.components().has(component::apiserver) ? c.api_port : std::uint16_t{0};
  r.placed = policies::cluster::placement{c.components(), c.disabled, c.generation};
  return r;
}

bool must_join_again(const cluster_config& c, node_host& host) {
  if (c.components().has(component::apiserver)) return false; // It has the CA's key, and signs its own.
  auto text = host.disk().load(fs::path(c.data_dir) / "pki/node.crt");
  auto facts = text ? certificates::inspect(*text) : tl::make_unexpected(text.error());
  if (!facts || facts->not_after >= host.now()) return false;
  start_clock(c.data_dir, host); // This check can precede `prepare_start`.
  return facts->not_after < host.now();
}

task<joining::renew_reply> request_renewal(node_context context, const cluster_config& c, bool own,
                                           joining::renew_request request, std::chrono::milliseconds timeout) {
  auto& disk = context.host.disk();
  const auto credentials = unwrap(trust_of(c, disk));
  const auto servers = api_servers(c, own, disk);
  std::string error = "no API server is known";
  for (const auto& server : servers) {
    const auto response = co_await post_renew(context, server, credentials, request, timeout);
    if (response && says_removed(*response)) throw node_removed(removed_text(c.data_dir, disk));
    throw_if_clone(response);
    auto decoded = reply_in(response);
    if (!decoded) {
      error = fmt::format("{}: {}", joining::to_text(server), decoded.error());
      continue;
    }
    auto reply = std::move(*decoded);
    if (request.signing_request.empty()) co_return reply;
    // A worker that has missed the start of a CA rotation gets the new CA from this server, which TLS has verified.
    const bool adopts_ca = request.wants_keys && !c.control_plane;
    const auto valid = certificates::verify(reply.certificate, adopts_ca ? reply.authority : credentials.authority_pem,
                                            certificates::purpose::client, context.host.now());
    if (!valid) throw command_error("the new certificate is not usable: " + valid.error().message());
    co_return reply;
  }
  throw command_error(error);
}

task<joining::cluster_settings> check_in(node_context context, const cluster_config& c, bool seeks_dual_stack) {
  auto& disk = context.host.disk();
  const auto credentials = trust_of(c, disk);
  const auto facts = certificates::inspect(credentials ? credentials->own.value().certificate_pem : "");
  joining::cluster_settings found;
  // An API server host issues its own certificate later in the start.
  if (!facts && (c.founder || c.components().has(component::apiserver)) && !noted_removal(c.data_dir, disk))
    co_return found;
  if (!credentials) throw command_error(credentials.error());
  if (!facts) throw command_error("the node's certificate: " + facts.error().message());
  if (must_join_again(c, context.host))
    throw command_error(fmt::format("the node's certificate expired at {}; {}",
                                    api::format_time(std::chrono::time_point_cast<api::duration>(facts->not_after)),
                                    join_again));

  const auto deadline = context.steady_now() + std::chrono::seconds(seeks_dual_stack ? 10 : 3);
  auto request = renew_request_of(c, context.host);
  request.process = "starting"; // This process has no links yet, so any process that has one is another.
  const auto servers = api_servers(c, false, disk);
  if (servers.empty()) co_await check_former_address(context, c, *credentials, request);
  for (const auto& server : servers) {
    const auto timeout = std::min(context.time_until(deadline), check_in_timeout);
    if (timeout.count() <= 0) break;
    const auto response = co_await post_renew(context, server, *credentials, request, timeout);
    if (!response) continue;
    if (says_removed(*response)) {
      note_removal(c.data_dir, context.host);
      throw node_removed(removed_text(c.data_dir, disk));
    }
    throw_if_clone(response);
    if (response->code == 400) throw command_error(response->message());
    const auto reply = reply_in(response);
    if (!reply) continue;
    // The node can start with its former roster. The links actor raises a problem if it cannot save one either.
    if (const auto saved = update_roster(c.data_dir, reply->nodes, disk); !saved)
      spdlog::warn("troupe: roster_not_saved why=\"{}\"", saved.error());
    forget_removal(c.data_dir, disk);
    found = reply->settings;
    if (!seeks_dual_stack || policies::services::families_in(found.cluster_cidr).size() > 1) break;
  }
  // A removal stays in effect until the cluster accepts the node again.
  if (noted_removal(c.data_dir, disk)) throw node_removed(removed_text(c.data_dir, disk));
  co_return found;
}

void save_credentials(const cluster_config& c, const policies::joining::renew_reply& reply,
                      const certificates::key& key, node_host& host) {
  auto& disk = host.disk();
  const auto directory = fs::path(c.data_dir) / "pki";
  // After a crash at any point, the certificate must fit ca.crt.
  const auto trusted = unwrap(disk.load(directory / "ca.crt"));
  if (!certificates::verify(reply.certificate, trusted, certificates::purpose::client, host.now()))
    save_key_files(directory, {trusted + reply.authority, {}, {}}, disk);
  unwrap(certificates::replace({reply.certificate, key}, directory, "node", disk));
  // The version comes last, so that the node repeats all of this after a crash.
  save_key_files(directory, {reply.authority, reply.authority_key, reply.service_account_key}, disk);
  if (reply.key_version.number != 0) unwrap(save_key_version(c.data_dir, reply.key_version, disk));
}

task<> fetch_credentials(node_context context, const cluster_config& c, std::int64_t oldest_keys) {
  auto& disk = context.host.disk();
  const auto directory = fs::path(c.data_dir) / "pki";
  const auto key = unwrap(certificates::load_credential(directory, "node", disk)).key;
  auto request = renew_request_of(c, context.host);
  request.signing_request = unwrap(certificates::make_signing_request(key, "troupe node"));
  request.wants_keys = true;
  request.oldest_keys = oldest_keys;
  const auto reply = co_await request_renewal(context, c, false, request, 2 * check_in_timeout);
  save_credentials(c, reply, key, context.host);
  unwrap(update_roster(c.data_dir, reply.nodes, disk));
}

task<> report_key_version(node_context context, const cluster_config& c, policies::cluster::key_version version) {
  auto request = renew_request_of(c, context.host);
  request.running_keys = std::move(version);
  co_await request_renewal(context, c, true, request, check_in_timeout);
}

task<join::standing> ask_standing(node_context context, cluster_config c,
                                  std::function<void(const node_list&)> received) {
  using join::standing;
  if (api_servers(c, false, context.host.disk()).empty()) co_return standing::alone;
  auto request = renew_request_of(c, context.host);
  // The placement may have changed since the start, and a store that was rolled back must learn its generation.
  request.placed.value().generation = assigned_placement(c, context.host.disk()).generation;
  if (context.actor != nullptr) request.process = link::process_id(context.actor->self().home_system());
  try {
    const auto reply = co_await request_renewal(context, c, false, request, check_in_timeout);
    received(reply.nodes);
    co_return is_recorded(c, context.host, reply.node) ? standing::member : standing::unrecorded;
  } catch (const node_removed&) {
    co_return standing::removed;
  } catch (const command_error& error) {
    if (error.code() == error_code::cloned) co_return standing::cloned;
    spdlog::debug("standing: no_response why=\"{}\"", error.what());
  }
  co_return standing::unanswered;
}

bool has_credentials_for(const cluster_config& c, node_disk& disk) {
  const auto directory = fs::path(c.data_dir) / "pki";
  if (c.components().has(component::apiserver)) // It signs its own certificates.
    return disk.exists(directory / "ca.key") && disk.exists(directory / "sa.key");
  const auto own = certificates::load_credential(directory, "node", disk);
  const auto facts = own ? certificates::inspect(own->certificate_pem) : tl::make_unexpected(own.error());
  if (!facts) return false;
  const auto identity = policies::cluster::identity_of({facts->common_name, facts->organizations, facts->dns_names});
  return identity && identity->control_plane == c.control_plane;
}

bool needs_check_in(const cluster_config& config, node_host& host) {
  // Without a response, the saved roster proves nothing: the cluster may have a newer record of an earlier start.
  if (!config.options.get<check_in_at_start>().has_succeeded) return true;
  const auto roster = saved_roster(config.data_dir, host.disk());
  const auto own = std::ranges::find(roster, config.node_id, &policies::cluster::node_record::id);
  return own != roster.end() && !is_recorded(config, host, *own);
}

bool is_recorded(const cluster_config& config, node_host& host, const policies::cluster::node_record& record) {
  const auto own = renew_request_of(config, host);
  // A request leaves out what the node does not know yet.
  return record.placed && record.placed->disabled == config.disabled && record.version == own.program &&
         (own.address.empty() || record.address == own.address) &&
         (own.link_port == 0 || record.link_port == own.link_port);
}

} // namespace troupe::actors::cluster
