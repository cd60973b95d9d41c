#include "net/certificates/files.hpp"
#include "net/certificates/signing_request.hpp"
#include "policies/api/time.hpp"
#include "policies/cluster/join/messages.hpp"
#include "policies/framework/identity.hpp"
#include "policies/text/address.hpp"
#include "tools/options/command_error.hpp"
#include "tools/troupe/cluster_client.hpp"
#include "tools/troupe/machine.hpp"
#include "tools/troupe/node_join.hpp"
#include "tools/troupe/node_placement.hpp"
#include "tools/troupe/removal.hpp"
#include "tools/troupe/version.hpp"
#include <filesystem>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::tools {

namespace {

namespace certificates = net::certificates;
namespace fs = std::filesystem;
namespace joining = policies::joining;
using actors::cluster::cluster_config;
using actors::join::renewal_failure;
using actors::join::renewed;
using policies::cluster::component;
using clock = std::chrono::steady_clock;

constexpr auto ask_limit = std::chrono::milliseconds(1500), renewal_limit = std::chrono::milliseconds(10'000);
constexpr std::string_view join_again = "run 'troupe token create' on a control-plane node, and then 'troupe node "
                                        "--join TOKEN' on this node";

/// API servers of others; with `own` that of this process first.
std::vector<joining::address> servers(const cluster_config& c, bool own) {
  std::vector<joining::address> out;
  if (own && c.components().has(component::apiserver))
    out.push_back({local_address(c.api_listener().address), c.api_port});
  for (const auto& n : saved_roster(c.data_dir))
    if (n.id != c.node_id && n.has(component::apiserver) && n.api_port != 0) out.push_back({n.address, n.api_port});
  return out;
}

tl::expected<trust, std::string> trust_of(const cluster_config& c) {
  auto folder = fs::path(c.data_dir) / "pki";
  auto authority = certificates::load(folder / "ca.crt");
  if (!authority) return tl::make_unexpected(authority.error().message);
  auto own = certificates::load_credential(folder, "node");
  if (!own) return tl::make_unexpected(own.error().message);
  return trust{std::move(*authority), std::move(*own)};
}

joining::renew_request request_of(const cluster_config& c) {
  joining::renew_request r;
  r.program = program_version();
  r.address = c.node_ip;
  r.link_port = c.link_port;
  r.api_port = c.components().has(component::apiserver) ? c.api_port : std::uint16_t{0};
  r.placed = policies::cluster::placement{c.components(), c.disabled, c.generation};
  return r;
}

bool says_removed(const cluster_answer& a) { return a.code == 401 && a.message().find("removed") != std::string::npos; }

certificates::result<void> save_roster(const cluster_config& c, const actors::node_list& nodes) {
  return certificates::save_public(fs::path(c.data_dir) / "roster.json", policies::cluster::encode(nodes));
}

/// The node can go on with its former roster. The links actor raises a problem if it cannot save one either.
void refresh_roster(const cluster_config& c, const actors::node_list& nodes) {
  if (const auto saved = save_roster(c, nodes); !saved)
    spdlog::warn("troupe: roster_not_saved why=\"{}\"", saved.error().message);
}

tl::expected<joining::renew_reply, renewal_failure> ask_renewal(const cluster_config& c,
                                                                const std::vector<joining::address>& addresses,
                                                                const joining::renew_request& request,
                                                                std::chrono::milliseconds timeout) {
  auto how = trust_of(c);
  if (!how) return tl::make_unexpected(renewal_failure{how.error()});
  std::string why = "no API server is known";
  for (auto& at : addresses) {
    auto answer = ask_cluster(at, *how, "POST", "renew", joining::encode(request), timeout);
    if (!answer) {
      why = fmt::format("{}: {}", joining::to_text(at), answer.error());
      continue;
    }
    if (says_removed(*answer)) return tl::make_unexpected(renewal_failure{removed_text(c.data_dir), true});
    if (!answer->ok()) {
      why = fmt::format("{}: {}", joining::to_text(at), answer->message());
      continue;
    }
    auto reply = joining::decode_renew_reply(answer->body);
    if (!reply) return tl::make_unexpected(renewal_failure{reply.error()});
    if (request.signing_request.empty()) return std::move(*reply);
    if (auto ok = certificates::verify(reply->certificate, how->authority_pem, certificates::purpose::client,
                                       std::chrono::system_clock::now());
        !ok)
      return tl::make_unexpected(renewal_failure{"the new certificate is not usable: " + ok.error().message});
    return std::move(*reply);
  }
  return tl::make_unexpected(renewal_failure{std::move(why)});
}

/// Returns the function that saves a renewed certificate and its key as `<data-dir>/pki/<name>`.
auto credential_saver(const cluster_config& config, const std::string& name) {
  const auto directory = fs::path(config.data_dir) / "pki";
  return [directory, name](const certificates::credential& fresh) -> tl::expected<void, std::string> {
    if (auto ok = certificates::replace(fresh, directory, name); !ok) return tl::make_unexpected(ok.error().message);
    return {};
  };
}

} // namespace

bool must_join_again(const cluster_config& c) {
  if (c.components().has(component::apiserver)) return false; // It has the CA's key, and signs its own.
  auto text = certificates::load(fs::path(c.data_dir) / "pki/node.crt");
  auto facts = text ? certificates::inspect(*text) : tl::make_unexpected(text.error());
  return facts && facts->not_after < std::chrono::system_clock::now();
}

tl::expected<joining::cluster_settings, std::string> check_in(const cluster_config& c,
                                                              std::chrono::milliseconds limit, bool seeks_dual_stack) {
  auto others = servers(c, false);
  auto how = trust_of(c);
  const auto facts = certificates::inspect(how ? how->own->certificate_pem : "");
  // An API server host issues its own certificate later in the start.
  if (!facts && (c.founder || c.components().has(component::apiserver)) && !noted_removal(c.data_dir)) return {};
  if (!how) return tl::make_unexpected(how.error());
  if (!facts) return tl::make_unexpected("the node's certificate: " + facts.error().message);
  if (must_join_again(c))
    return tl::make_unexpected(
        fmt::format("the node's certificate expired at {}; {}",
                    api::format_time(std::chrono::time_point_cast<api::duration>(facts->not_after)), join_again));
  auto end = clock::now() + limit;
  joining::cluster_settings settings;
  for (auto& at : others) {
    auto left = std::chrono::duration_cast<std::chrono::milliseconds>(end - clock::now());
    if (left <= std::chrono::milliseconds(0)) break;
    auto answer = ask_cluster(at, *how, "POST", "renew", joining::encode(request_of(c)), std::min(left, ask_limit));
    if (!answer) continue;
    if (says_removed(*answer)) {
      note_removal(c.data_dir);
      return tl::make_unexpected(removed_text(c.data_dir));
    }
    if (answer->code == 400) return tl::make_unexpected(answer->message());
    auto reply = answer->ok() ? joining::decode_renew_reply(answer->body) : tl::make_unexpected(std::string());
    if (!reply) continue;
    // Where the others are now; a node that was away for long knows only where they were.
    refresh_roster(c, reply->nodes);
    forget_removal(c.data_dir);
    settings = reply->settings;
    if (!seeks_dual_stack || policies::services::families_in(settings.cluster_cidr).size() > 1) break;
  }
  // What the cluster has said once holds until it says otherwise.
  if (noted_removal(c.data_dir)) return tl::make_unexpected(removed_text(c.data_dir));
  return settings;
}

bool has_credentials_for(const cluster_config& c) {
  const auto directory = fs::path(c.data_dir) / "pki";
  std::error_code error;
  if (c.components().has(component::apiserver)) // It signs its own certificates.
    return fs::exists(directory / "ca.key", error) && fs::exists(directory / "sa.key", error);
  const auto own = certificates::load_credential(directory, "node");
  const auto facts = own ? certificates::inspect(own->certificate_pem) : tl::make_unexpected(own.error());
  if (!facts) return false;
  const auto identity = policies::cluster::identity_of({facts->common_name, facts->organizations, facts->dns_names});
  return identity && identity->control_plane == c.control_plane;
}

tl::expected<void, std::string> fetch_credentials(const cluster_config& c, std::int64_t oldest_keys) try {
  const auto directory = fs::path(c.data_dir) / "pki";
  const auto key = unwrap(certificates::load_credential(directory, "node")).key;
  auto request = request_of(c);
  request.signing_request = unwrap(certificates::make_signing_request(key, "troupe node"));
  request.wants_keys = true;
  request.oldest_keys = oldest_keys;
  const auto reply = unwrap(ask_renewal(c, servers(c, false), request, 2 * ask_limit));
  unwrap(certificates::replace({reply.certificate, key}, directory, "node"));
  // The version comes last, so that the node repeats all of this after a crash.
  save_key_files(directory, {reply.authority, reply.authority_key, reply.service_account_key});
  if (reply.key_version.number != 0) unwrap(save_key_version(c.data_dir, reply.key_version));
  unwrap(save_roster(c, reply.nodes));
  return {};
} catch (const command_error& error) {
  return tl::make_unexpected(error.what());
}

tl::expected<void, std::string> report_key_version(const cluster_config& c,
                                                   const policies::cluster::key_version& version) {
  auto request = request_of(c);
  request.running_keys = version;
  const auto reply = ask_renewal(c, servers(c, true), request, ask_limit);
  if (!reply) return tl::make_unexpected(reply.error().message);
  return {};
}

bool is_recorded(const cluster_config& c, const policies::cluster::node_record& record) {
  return record.placed && record.placed->disabled == c.disabled;
}

actors::join::standing ask_standing(const cluster_config& c) {
  using actors::join::standing;
  auto others = servers(c, false);
  auto how = trust_of(c);
  if (others.empty()) return standing::alone;
  if (!how) return standing::unanswered;
  for (auto& at : others) {
    auto answer = ask_cluster(at, *how, "POST", "renew", joining::encode(request_of(c)), ask_limit);
    if (!answer) continue;
    if (says_removed(*answer)) return standing::removed;
    const auto reply = answer->ok() ? joining::decode_renew_reply(answer->body) : tl::make_unexpected(std::string());
    if (!reply) continue;
    // A node whose trust changed while it was cut off may get no link, and so no records, until it restarts.
    constexpr auto restarting = policies::cluster::process_components;
    if ((reply->node.components() & restarting) != (c.components() & restarting)) refresh_roster(c, reply->nodes);
    return is_recorded(c, reply->node) ? standing::member : standing::unrecorded;
  }
  return standing::unanswered;
}

tl::expected<actors::join::renewal_config, std::string> renewal_of(const cluster_config& c) {
  auto how = trust_of(c);
  if (!how) return tl::make_unexpected(how.error());
  actors::join::renewal_config out{.current = std::move(*how->own)};
  out.common_name = "troupe node";
  out.addresses = kubelet_addresses(c);
  out.ask = [c](const std::string& signing_request) {
    auto request = request_of(c);
    request.signing_request = signing_request;
    return ask_renewal(c, servers(c, true), request, renewal_limit).map([](joining::renew_reply reply) {
      return renewed{std::move(reply.certificate)};
    });
  };
  out.keep = credential_saver(c, "node");
  return out;
}

actors::join::renewal_config local_renewal(const cluster_config& config, const pki& keys, local_certificate which) {
  const bool is_admin = which == local_certificate::admin;
  const auto wanted = is_admin ? admin_request() : server_request(config);
  actors::join::renewal_config out{.current = is_admin ? keys.admin : keys.server, .common_name = wanted.common_name};
  out.ask = [authority = keys.authority, wanted](const std::string& text) -> tl::expected<renewed, renewal_failure> {
    auto holder = certificates::verify_signing_request(text);
    if (!holder) return tl::make_unexpected(renewal_failure{holder.error().message});
    auto made = certificates::issue_for(authority, *holder, wanted, {std::chrono::system_clock::now(), leaf_life},
                                        certificates::system_random());
    if (!made) return tl::make_unexpected(renewal_failure{made.error().message});
    return renewed{std::move(*made)};
  };
  out.keep = credential_saver(config, is_admin ? "admin" : "apiserver");
  out.removed = [] {}; // Nobody says so here.
  return out;
}

} // namespace troupe::tools
