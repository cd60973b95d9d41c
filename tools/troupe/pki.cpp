#include "tools/troupe/pki.hpp"
#include "net/certificates/files.hpp"
#include "net/owned/directory.hpp"
#include "policies/framework/identity.hpp"
#include "policies/kubelet/node/node_options.hpp"
#include "policies/proxy/interface/subnet.hpp"
#include "policies/text/formats.hpp"
#include "policies/text/strings.hpp"
#include "tools/troupe/version.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>

namespace troupe::tools {

namespace {

namespace certificates = net::certificates;
namespace fs = std::filesystem;
using actors::cluster::cluster_config;
using std::chrono::hours;

constexpr auto authority_life = hours(24 * 365 * 10);
constexpr auto renew_before = hours(24 * 30);

template <class T> tl::expected<T, std::string> readable(certificates::result<T> r, std::string_view what) {
  if (r) return std::move(*r);
  return tl::make_unexpected(fmt::format("{}: {}", what, r.error().message));
}

std::vector<std::string> server_names(const cluster_config& c) {
  std::vector<std::string> out{
      "localhost", "kubernetes", "kubernetes.default", "kubernetes.default.svc", "kubernetes.default.svc." + c.domain,
      c.node_name};
  for (auto name : policies::node::list_items(c.options.tls_sans.value_or(""))) {
    name = text::lower(name);
    if (!policies::validation::parse_ip(name) && std::ranges::find(out, name) == out.end()) out.push_back(name);
  }
  return out;
}

std::vector<std::string> server_addresses(const cluster_config& c) {
  std::vector<std::string> out{"127.0.0.1", c.node_ip};
  if (auto services = policies::network::parse_subnet(c.service_cidr))
    out.push_back(policies::services::to_text(services->first_host()));
  if (c.api_address != "0.0.0.0" && c.api_address != "::") out.push_back(c.api_address);
  for (auto& name : policies::node::list_items(c.options.tls_sans.value_or("")))
    if (auto address = policies::validation::canonical_ip(name); !address.empty()) out.push_back(std::move(address));
  std::sort(out.begin(), out.end());
  out.erase(std::unique(out.begin(), out.end()), out.end());
  return out;
}

/// A certificate of ours that is there, ours, not about to end and good for these names is kept.
bool still_good(const certificates::credential& c, const std::string& authority_pem,
                const certificates::certificate_request& wanted, certificates::time_point now) {
  auto facts = certificates::inspect(c.certificate_pem);
  if (!facts || facts->not_after < now + renew_before) return false;
  if (!certificates::verify(c.certificate_pem, authority_pem,
                            wanted.server ? certificates::purpose::server : certificates::purpose::client, now))
    return false;
  auto has_all = [](const auto& have, const auto& want) {
    return std::all_of(want.begin(), want.end(),
                       [&](auto& w) { return std::find(have.begin(), have.end(), w) != have.end(); });
  };
  // A name that was removed from --tls-san must leave the API server's certificate.
  if (!wanted.client &&
      !(has_all(wanted.dns_names, facts->dns_names) && has_all(wanted.ip_addresses, facts->ip_addresses)))
    return false;
  return has_all(facts->dns_names, wanted.dns_names) && has_all(facts->ip_addresses, wanted.ip_addresses);
}

tl::expected<certificates::credential, std::string> leaf(const fs::path& folder, const std::string& stem,
                                                         const certificates::credential& authority,
                                                         const certificates::certificate_request& wanted,
                                                         certificates::time_point now) {
  if (fs::exists(folder / (stem + ".key")))
    if (auto there = certificates::load_credential(folder, stem);
        there && still_good(*there, authority.certificate_pem, wanted, now))
      return std::move(*there);
  auto made = certificates::issue(authority, wanted, {now, leaf_life}, certificates::system_random());
  if (!made) return tl::make_unexpected(made.error().message);
  if (auto ok = certificates::save(*made, folder, stem); !ok) return tl::make_unexpected(ok.error().message);
  return std::move(*made);
}

tl::expected<certificates::credential, std::string> authority_in(const fs::path& folder, bool founder,
                                                                 certificates::time_point now) {
  if (fs::exists(folder / "ca.key") || !founder)
    return readable(certificates::load_credential(folder, "ca"), "read the cluster's CA");
  auto made = certificates::make_authority("troupe-ca", {now, authority_life}, certificates::system_random());
  if (!made) return tl::make_unexpected(made.error().message);
  if (auto ok = certificates::save(*made, folder, "ca"); !ok) return tl::make_unexpected(ok.error().message);
  return std::move(*made);
}

/// What the node shows to others. Those who joined have it from the cluster.
tl::expected<certificates::credential, std::string>
node_pair(const fs::path& folder, const cluster_config& config, const certificates::credential& authority,
          certificates::time_point now) {
  auto subject = policies::cluster::subject_of({config.node_id, config.node_name, config.control_plane});
  return leaf(folder, "node", authority,
              {subject.common_name, subject.organizations, subject.dns_names, {}, true, true}, now);
}

tl::expected<pki, std::string> worker_pki(const fs::path& folder) {
  pki out;
  auto authority = readable(certificates::load(folder / "ca.crt"), "read the cluster's CA");
  if (!authority) return tl::make_unexpected(authority.error());
  out.authority_pem = std::move(*authority);
  auto node = readable(certificates::load_credential(folder, "node"), "read the node's certificate");
  if (!node) return tl::make_unexpected(node.error());
  out.node = std::move(*node);
  return out;
}

tl::expected<certificates::key, std::string> signing_key(const fs::path& file, bool founder) {
  if (fs::exists(file) || !founder) {
    auto text = certificates::load(file);
    if (!text) return tl::make_unexpected(text.error().message);
    return readable(certificates::key::from_pem(*text), "read " + file.string());
  }
  auto made = certificates::key::make_ec();
  if (!made) return tl::make_unexpected(made.error().message);
  if (auto ok = certificates::save_private(file, made->private_pem()); !ok)
    return tl::make_unexpected(ok.error().message);
  return std::move(*made);
}

} // namespace

certificates::certificate_request server_request(const cluster_config& config) {
  return {.common_name = "kube-apiserver",
          .dns_names = server_names(config),
          .ip_addresses = server_addresses(config),
          .server = true};
}

tl::expected<pki, std::string> open_pki(const cluster_config& config) {
  fs::path folder = fs::path(config.data_dir) / "pki";
  std::error_code error;
  fs::create_directories(folder, error);
  if (error) return tl::make_unexpected(fmt::format("cannot create {}: {}", folder.string(), error.message()));
  (void)net::owned::directory(folder).set_mode(0755); // Other users need the certificates; the keys are private.
  if (!config.control_plane) return worker_pki(folder);
  auto now = std::chrono::system_clock::now();
  auto authority = authority_in(folder, config.founder, now);
  if (!authority) return tl::make_unexpected(authority.error());
  certificates::certificate_request admin{"kubernetes-admin", {"system:masters"}, {}, {}, false, true};
  auto server_pair = leaf(folder, "apiserver", *authority, server_request(config), now);
  if (!server_pair) return tl::make_unexpected(server_pair.error());
  auto admin_pair = leaf(folder, "admin", *authority, admin, now);
  if (!admin_pair) return tl::make_unexpected(admin_pair.error());
  auto node = node_pair(folder, config, *authority, now);
  if (!node) return tl::make_unexpected(node.error());
  auto signer = signing_key(folder / "sa.key", config.founder);
  if (!signer) return tl::make_unexpected(signer.error());
  auto authority_pem = authority->certificate_pem;
  return pki{std::move(authority_pem), std::move(*node),       std::move(*authority), std::move(*server_pair),
             std::move(*admin_pair),   std::move(*signer)};
}

storage::encryption::cipher_ptr cipher_of(const pki& keys) {
  return std::make_shared<const storage::encryption::cipher>(keys.authority.key.secret_number());
}

tl::expected<front_proxy, std::string> front_proxy_of(const pki& keys) {
  const certificates::validity when{std::chrono::system_clock::now(), authority_life};
  const auto random = certificates::system_random();
  auto authority = keys.authority.key.derived("front-proxy-ca").and_then([&](const certificates::key& own) {
    return certificates::make_authority("front-proxy-ca", own, when, random);
  });
  auto client = authority.and_then([&](const certificates::credential& signer) {
    return certificates::issue(signer, {.common_name = "front-proxy-client", .client = true}, when, random);
  });
  if (!client) return tl::make_unexpected(client.error().message);
  return front_proxy{std::move(authority->certificate_pem), std::move(*client)};
}

policies::joining::cluster_settings settings_of(const cluster_config& c) {
  return {c.cluster_id, c.cluster_cidr, c.service_cidr, c.dns_address, c.domain};
}

policies::joining::cluster_settings requested_settings(const cluster_config& c) {
  return {{}, c.requested.cluster_cidr, c.requested.service_cidr, {}, c.requested.domain};
}

policies::joining::cluster_identity identity_of(const cluster_config& config, const pki& keys) {
  return {settings_of(config), program_version(), keys.authority.certificate_pem, keys.authority.key.private_pem(),
          keys.service_account.private_pem()};
}

} // namespace troupe::tools
