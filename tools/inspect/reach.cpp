#include "tools/inspect/reach.hpp"
#include "actors/cluster/lifecycle/instance.hpp"
#include "net/certificates/files.hpp"
#include "net/http/target.hpp"
#include "policies/diagnostics/inspector/sample.hpp"
#include "policies/framework/identity.hpp"
#include "policies/text/strings.hpp"
#include "tools/chaos/recorded_faults.hpp"
#include <filesystem>
#include <fmt/format.h>

namespace troupe::tools::inspect {

using actors::cluster::load_instance;

namespace {

namespace fs = std::filesystem;
constexpr std::uint16_t usual_port = 6440; ///< of links

/// The certificate of a data directory that may ask most: the administrator's on a control-plane node, else its own.
error_or<> show_certificate_of(const std::string& data_dir, endpoint& to) {
  auto folder = fs::path(data_dir) / "pki";
  std::error_code error;
  auto own = net::certificates::load_credential(folder, fs::exists(folder / "admin.key", error) ? "admin" : "node");
  if (!own) return failure(fmt::format("no certificate in {}: {}", folder.string(), own.error().message()));
  auto authority = net::certificates::load(folder / "ca.crt");
  if (!authority) return failure(authority.error().message());
  to.certificate_pem = own->certificate_pem;
  to.key_pem = own->key.private_pem();
  to.ca_pem = *authority;
  return {};
}

/// The node that runs in a data directory, by the address that it listens on.
error_or<endpoint> node_in(const std::string& data_dir) {
  auto known = load_instance(data_dir);
  if (!known) return failure(known.error());
  endpoint out;
  out.host = known->link_address == "0.0.0.0" ? "127.0.0.1" : known->link_address == "::" ? "::1" : known->link_address;
  out.port = known->link_port;
  out.server_name = policies::cluster::subject_of({known->node_id, known->node_name, false}).dns_names.front();
  return out;
}

error_or<endpoint> named(const std::string& where) {
  auto url = net::http::parse_url("https://" + where);
  if (!url || url->host.empty()) return failure(fmt::format("--direct: \"{}\" is not in the form HOST:PORT", where));
  endpoint out;
  out.host = url->host;
  bool has_port = where.find_last_of(':') != std::string::npos && where.back() != ']';
  out.port = has_port ? url->port : usual_port;
  out.any_name = true; // A node's certificate has its id as a name, which nobody knows who knows an address.
  return out;
}

/// Without --node, the cluster must have only one node.
std::string node_of(api_client& cluster, const inspect_settings& s) {
  if (!s.node.empty()) return s.node;
  const auto nodes = policies::inspection::read_nodes(response_of(cluster.get("/troupe/v1/inspect/store"), s));
  if (nodes.size() != 1) throw command_error("actor IDs are unique only within a node: select one with --node");
  return nodes[0].name;
}

} // namespace

api::json::object response_of(api_result<api::json::object> result, const inspect_settings& s) {
  if (!result) throw command_error(in_words(result.error(), s));
  return std::move(*result);
}

inspect_settings with_actor_id(api_client& cluster, inspect_settings s) {
  if (text::parse_integer<std::uint64_t>(s.actor)) return s;
  auto path = std::string("/troupe/v1/inspect/actors?all=true");
  if (!s.node.empty()) path += "&node=" + net::http::percent_encode(s.node);
  const auto nodes = policies::inspection::read_nodes(response_of(cluster.get(path), s));
  const auto found = unwrap(policies::inspection::find_actor(nodes, s.actor));
  s.node = found.node;
  s.actor = std::to_string(found.id);
  return s;
}

std::string path_of(api_client& cluster, const inspect_settings& s, std::string_view verb) {
  const auto selected = with_actor_id(cluster, s);
  const auto node = net::http::percent_encode(node_of(cluster, selected));
  return fmt::format("/troupe/v1/inspect/actors/{}{}?node={}", selected.actor, verb, node);
}

error_or<endpoint> local_endpoint(const std::string& data_dir) {
  auto to = node_in(data_dir);
  if (!to) return to;
  to->tls = true;
  if (auto ok = show_certificate_of(data_dir, *to); !ok) return failure(ok.error());
  return to;
}

error_or<std::optional<endpoint>> direct_endpoint(const inspect_settings& s) {
  std::error_code error;
  auto& dir = s.where.data_dir;
  bool own = !dir.empty() && s.where.kubeconfig.empty();
  if (s.direct.empty() && (!own || fs::exists(fs::path(dir) / "kubeconfig", error) ||
                           !fs::exists(fs::path(dir) / "cluster.json", error)))
    return std::nullopt;
  auto to = s.direct.empty() ? node_in(dir) : named(s.direct);
  if (!to) return failure(to.error());
  to->tls = true;
  if (own) {
    if (auto ok = show_certificate_of(dir, *to); !ok) return failure(ok.error());
    return std::move(*to);
  }
  auto user = find_cluster(s.where);
  if (!user) return failure(user.error());
  if (user->certificate_pem.empty())
    return failure("--direct requires a client certificate, but this kubeconfig has a credential that only an API "
                   "server can verify");
  to->certificate_pem = std::move(user->certificate_pem);
  to->key_pem = std::move(user->key_pem);
  to->ca_pem = std::move(user->ca_pem);
  return std::move(*to);
}

error_or<std::unique_ptr<api_client>> open_inspector(const inspect_settings& s, std::chrono::milliseconds patience) {
  auto direct = direct_endpoint(s);
  if (!direct) return failure(direct.error());
  if (*direct) return api_client::open(**direct, patience);
  return open_api(s, patience);
}

error_or<std::unique_ptr<api_client>> open_api(const inspect_settings& s, std::chrono::milliseconds patience) {
  auto cluster = s.server ? api_client::open(*s.server, patience) : open_cluster(s.where, patience);
  if (!cluster && cluster.error().code() == error_code::unavailable)
    return failure(in_words({0, cluster.error().message()}, s));
  return cluster;
}

std::string in_words(const api_error& why, const inspect_settings& s) {
  if (why.code != 0 || !s.direct.empty()) return why.message;
  return why.message + "\n" + chaos::describe_local_faults(s.where) +
         "To inspect a node without an API server, run: troupe inspect tree --direct HOST";
}

} // namespace troupe::tools::inspect
