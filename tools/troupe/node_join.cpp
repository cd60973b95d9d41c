#include "tools/troupe/node_join.hpp"
#include "net/certificates/files.hpp"
#include "net/certificates/signing_request.hpp"
#include "policies/cluster/join/admission.hpp"
#include "policies/cluster/join/messages.hpp"
#include "policies/cluster/join/placement_fields.hpp"
#include "tools/options/command_error.hpp"
#include "tools/troupe/cluster_client.hpp"
#include "tools/troupe/instance.hpp"
#include "tools/troupe/machine.hpp"
#include "tools/troupe/node_network.hpp"
#include "tools/troupe/pki.hpp"
#include "tools/troupe/saved_state.hpp"
#include "tools/troupe/version.hpp"
#include <cstring>
#include <filesystem>
#include <fmt/format.h>
#include <sys/statvfs.h>
#include <thread>

namespace troupe::tools {

namespace {

namespace certificates = net::certificates;
namespace fs = std::filesystem;
namespace joining = policies::joining;
using actors::cluster::cluster_config;
using clock = std::chrono::steady_clock;

constexpr std::uint64_t mib = 1 << 20, worker_space_min = 128 * mib, control_plane_space_min = 512 * mib;
constexpr auto connect_limit = std::chrono::seconds(5), answer_limit = std::chrono::seconds(15);
constexpr auto pause_between = std::chrono::milliseconds(500);
constexpr std::int64_t skew_shown = 60;

std::int64_t seconds_now() {
  return std::chrono::duration_cast<std::chrono::seconds>(std::chrono::system_clock::now().time_since_epoch()).count();
}

void require_disk_space(const cluster_config& c) {
  struct statvfs facts {};
  if (statvfs(c.data_dir.c_str(), &facts) != 0)
    throw command_error(fmt::format("cannot read the free space of {}: {}", c.data_dir, std::strerror(errno)));
  auto free = static_cast<std::uint64_t>(facts.f_bavail) * facts.f_frsize;
  auto least = c.components().has(joining::component::store) ? control_plane_space_min : worker_space_min;
  if (free >= least) return;
  throw command_error(fmt::format("not enough disk space: {} has {} MiB free, and this node needs {} MiB; free some "
                                  "space or choose another --data-dir", c.data_dir, free / mib, least / mib));
}

/// Ports are the node's address in the cluster: they are known before it joins.
std::uint16_t settle_port(const cluster_config& c, const std::string& address, std::uint16_t wanted,
                          std::string_view flag) {
  if (wanted == 0) {
    // The range that the kernel does not hand out to clients by itself. Each node of a host begins elsewhere in it, so
    // that none takes the port of another that is down.
    constexpr std::size_t first = 20'000, count = 10'000;
    const auto begin = std::hash<std::string>{}(c.data_dir);
    for (std::size_t i = 0; i < count; ++i)
      if (auto port = static_cast<std::uint16_t>(first + (begin + i) % count);
          port != c.link_port && port_is_free(address, port))
        return port;
    throw command_error(fmt::format("no port is free; choose one with {}", flag));
  }
  if (port_is_free(address, wanted)) return wanted;
  throw command_error(fmt::format(
      "port {} is in use on this host: stop the process that uses it, or choose another with {}", wanted, flag));
}

/// The key comes before the request and stays: whoever asks again with it is the same node.
certificates::key own_key(const fs::path& file) {
  std::error_code error;
  fs::create_directories(file.parent_path(), error);
  if (fs::exists(fs::symlink_status(file, error))) {
    const auto text = certificates::load(file);
    if (text)
      if (auto there = certificates::key::from_pem(*text); there && there->is_private()) return std::move(*there);
    throw command_error(fmt::format("{}\nThe cluster recognizes this node by that key. Restore the file, or delete it "
                                    "to join as a new node; if the node has joined before, first run 'troupe node "
                                    "remove NAME' on a control-plane node.",
                                    text ? file.string() + " is damaged" : "cannot " + text.error().message));
  }
  auto created = unwrap(certificates::key::make_ec());
  unwrap(certificates::save_private(file, created.private_pem()));
  return created;
}

std::string skew_hint(std::int64_t theirs) {
  auto by = seconds_now() - theirs;
  if (theirs == 0 || (by <= skew_shown && by >= -skew_shown)) return {};
  return fmt::format("; the clock of this host is {} s {} that of the cluster: synchronize it, for example with NTP",
                     by < 0 ? -by : by, by < 0 ? "behind" : "ahead of");
}

/// One try at one address: the reply, or why not and whether another try could help.
struct refusal {
  std::string message;
  bool final = false;
};
tl::expected<joining::join_reply, refusal> try_join(const joining::address& at, const joining::join_string& s,
                                                    const joining::join_request& request,
                                                    std::chrono::milliseconds left) {
  auto fail = [&](std::string why, bool final = false) {
    return tl::make_unexpected(refusal{fmt::format("{}: {}", joining::to_text(at), why), final});
  };
  auto face = look_at(at, s.ca, std::min<std::chrono::milliseconds>(left, connect_limit));
  if (!face) return fail(face.error().message);
  if (!face->placement && !joining::is_role_placement(request.components()))
    return fail("it runs a release without component placement: upgrade the cluster first, or use --roles", true);
  auto stamped = request;
  stamped.clock = seconds_now();
  auto limit = std::max<std::chrono::milliseconds>(left, connect_limit);
  auto answer = ask_cluster(at, {face->authority_pem, {}}, "POST", "join", joining::encode(stamped),
                            std::min<std::chrono::milliseconds>(limit, answer_limit));
  if (!answer) return fail(answer.error() + skew_hint(face->clock));
  if (!answer->ok()) {
    bool again = answer->code == 429 || answer->code >= 500;
    if (again) return fail(answer->message());
    return tl::make_unexpected(refusal{answer->message(), true});
  }
  auto reply = joining::decode_join_reply(answer->body);
  if (!reply) return fail(reply.error(), true);
  if (reply->node.components() != request.components())
    return fail(fmt::format("the cluster ignored --components and registered this node as {}: upgrade the cluster, run "
                            "'troupe node remove {}', and join again",
                            joining::short_text(reply->node.components()), request.name),
                true);
  auto hash = certificates::public_key_hash(reply->authority);
  if (!hash || *hash != s.ca) return fail("the CA in the response does not match the join token", true);
  if (auto ok = certificates::verify(reply->certificate, reply->authority, certificates::purpose::client,
                                     std::chrono::system_clock::now());
      !ok)
    return fail(
        fmt::format("the issued certificate is invalid: {}{}", ok.error().message, skew_hint(face->clock)),
        true);
  return std::move(*reply);
}

joining::join_reply find_and_join(const joining::join_string& s, const joining::join_request& request,
                                  std::chrono::seconds limit) {
  auto end = clock::now() + limit;
  std::vector<std::string> why(s.addresses.size());
  for (;;) {
    for (std::size_t i = 0; i < s.addresses.size(); ++i) {
      auto left = std::chrono::duration_cast<std::chrono::milliseconds>(end - clock::now());
      if (left <= std::chrono::milliseconds(0)) break;
      auto reply = try_join(s.addresses[i], s, request, left);
      if (reply) return std::move(*reply);
      if (reply.error().final) throw command_error(reply.error().message);
      why[i] = reply.error().message;
    }
    if (clock::now() + pause_between >= end) break;
    std::this_thread::sleep_for(pause_between);
  }
  std::erase(why, "");
  throw command_error(
      fmt::format("cannot join through any control-plane node ({}); check that the cluster is running and that no "
                  "firewall blocks these addresses; if they have changed, run 'troupe token create' again",
                  fmt::join(why, "; ")));
}

void save_credentials(const fs::path& data_dir, const joining::join_reply& r, const certificates::key& own) {
  const auto directory = data_dir / "pki";
  save_key_files(directory, {r.authority, r.authority_key, r.service_account_key});
  unwrap(certificates::replace({r.certificate, own}, directory, "node"));
  unwrap(certificates::save_public(data_dir / "roster.json", policies::cluster::encode(r.nodes)));
}

void apply(cluster_config& c, const joining::join_reply& r) {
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

tl::expected<cluster_config, std::string> join_cluster(cluster_config c, const join_options& o) try {
  const auto token = unwrap(joining::parse_join_string(o.join));
  c.place(o.components);
  const bool serves_api = o.components.has(joining::component::apiserver);
  require_disk_space(c);
  // Another node on this machine may have the usual ports.
  if (!o.link_port && !port_is_free(c.link_address, c.link_port)) c.link_port = 0;
  if (serves_api && o.api_port_may_differ && !port_is_free(c.api_listener().address, c.api_port)) c.api_port = 0;
  c.link_port = settle_port(c, c.link_address, o.link_port.value_or(c.link_port), "--link-port");
  if (serves_api) c.api_port = settle_port(c, c.api_listener().address, c.api_port, "--api-port");
  const auto key = own_key(fs::path(c.data_dir) / "pki/node.key");
  joining::join_request r;
  r.token_id = token.id;
  r.secret = token.secret;
  r.program = program_version();
  r.name = c.node_name;
  r.placed = policies::cluster::placement{o.components, c.disabled, 0};
  // The token has addresses of the primary family, unless they are host names.
  const auto family = text::family_of(token.addresses.empty() ? "" : token.addresses.front().host);
  r.address = policies::services::item_for(family, c.node_ips());
  if (r.address.empty()) r.address = c.node_ip.empty() ? host_address(family) : c.node_ip;
  r.link_port = c.link_port;
  r.api_port = serves_api ? c.api_port : std::uint16_t{0};
  r.signing_request = unwrap(certificates::make_signing_request(key, "troupe node"));
  r.expected = requested_settings(c);
  const auto reply = find_and_join(token, r, o.limit);
  // A node that only renews its expired certificate keeps its ID, so it must keep its store too.
  if (const auto known = load_instance(c.data_dir); !known || known->node_id != reply.node.id)
    unwrap(begin_initialization(c.data_dir));
  save_credentials(c.data_dir, reply, key);
  const auto flags = c;
  apply(c, reply);
  unwrap(save_instance(c));
  unwrap(choose_node_addresses(c, flags));
  // A control-plane node of an older release ignores the expected settings.
  if (auto conflict = joining::network_conflict(r.expected, reply.settings); !conflict.empty())
    return tl::make_unexpected(conflict);
  return c;
} catch (const command_error& error) {
  return tl::make_unexpected(error.what());
}

} // namespace troupe::tools
