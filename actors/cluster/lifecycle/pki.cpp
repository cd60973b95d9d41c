#include "actors/cluster/lifecycle/pki.hpp"
#include "actors/cluster/lifecycle/pki_check.hpp"
#include "actors/kubelet/settings.hpp"
#include "actors/runtime/component.hpp"
#include "net/certificates/files.hpp"
#include "policies/api/trust_anchors.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/framework/identity.hpp"
#include "policies/kubelet/node/node_options.hpp"
#include "policies/proxy/interface/subnet.hpp"
#include "policies/text/formats.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <map>
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

namespace certificates = net::certificates;
namespace fs = std::filesystem;
using std::chrono::hours;

constexpr auto renew_before = hours(24 * 30);

template <class T> T loaded(error_or<T> result, std::string_view name) {
  if (!result) throw command_error(fmt::format("read {}: {}", name, result.error()));
  return std::move(*result);
}

std::vector<std::string> server_names(const cluster_config& c) {
  std::vector<std::string> out{
      "localhost", "kubernetes", "kubernetes.default", "kubernetes.default.svc", "kubernetes.default.svc." + c.domain,
      c.node_name};
  for (auto name : policies::node::list_items(c.api_listener().tls_sans.value_or(""))) {
    name = text::lower(name);
    if (!policies::validation::parse_ip(name) && std::ranges::find(out, name) == out.end()) out.push_back(name);
  }
  return out;
}

std::vector<std::string> server_addresses(const cluster_config& c) {
  std::vector<std::string> out{"127.0.0.1", c.node_ip};
  if (c.uses_ipv6()) out.emplace_back("::1");
  if (!c.secondary_node_ip.empty()) out.push_back(c.secondary_node_ip);
  if (const auto external = text::parse_ip(c.options.get<kubelet::kubelet_options>().external_ip.value_or("")))
    out.push_back(external->to_string());
  for (const auto& cidr : policies::network::parse_subnets(c.service_cidr))
    out.push_back(cidr.first_host().to_string());
  if (!c.api_listener().vip.empty()) out.push_back(c.api_listener().vip);
  if (c.api_listener().address != "0.0.0.0" && c.api_listener().address != "::")
    out.push_back(c.api_listener().address);
  for (auto& name : policies::node::list_items(c.api_listener().tls_sans.value_or("")))
    if (auto address = policies::validation::canonical_ip(name); !address.empty()) out.push_back(std::move(address));
  std::sort(out.begin(), out.end());
  out.erase(std::unique(out.begin(), out.end()), out.end());
  return out;
}

/// Whether the certificate is from this CA, has the wanted names, and does not expire soon.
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
  return has_all(facts->dns_names, wanted.dns_names) && has_all(facts->ip_addresses, wanted.ip_addresses) &&
         has_all(facts->organizations, wanted.organizations);
}

certificates::credential open_leaf(const fs::path& directory, const std::string& stem,
                                   const certificates::credential& authority,
                                   const certificates::certificate_request& wanted, certificates::time_point now,
                                   node_disk& disk) {
  auto existing = certificates::load_credential(directory, stem, disk);
  if (existing && still_good(*existing, authority.certificate_pem, wanted, now)) return std::move(*existing);
  // A node writes its kubeconfig after its first certificates, so this one was lost.
  if ((!existing || !certificates::inspect(existing->certificate_pem)) &&
      disk.exists(directory.parent_path() / "kubeconfig"))
    spdlog::warn("troupe: certificate_reissued name={} why=\"{}\"", stem,
                 existing ? "the certificate is damaged" : existing.error().message());
  auto issued = unwrap(certificates::issue(authority, wanted, {now, leaf_life}, certificates::system_random()));
  // Without an old certificate, a crash cannot leave a mismatched pair.
  const bool is_first = !disk.exists(directory / (stem + ".crt")) && !disk.exists(directory / (stem + ".next"));
  unwrap(is_first ? certificates::save(issued, directory, stem, disk)
                  : certificates::replace(issued, directory, stem, disk));
  return issued;
}

using leaf_requests = std::map<std::string, certificates::certificate_request>;

/// Keeps a CA or a token key that the administrator has provided. A new CA is saved together with its certificates.
/// Its key comes last, so the next start replaces all files of an interrupted one.
void create_missing_keys(const fs::path& directory, const leaf_requests& leaves, certificates::time_point now,
                         node_disk& disk) {
  std::vector<node_disk::new_file> files;
  if (!disk.exists(directory / "sa.key"))
    files.push_back({directory / "sa.key", unwrap(certificates::key::make_ec()).private_pem()});
  if (!disk.exists(directory / "ca.key")) {
    if (disk.exists(directory / "ca.crt"))
      spdlog::warn("troupe: authority_replaced why=\"{} has ca.crt but no ca.key\"", directory.string());
    const auto created = new_authority(now);
    const certificates::credential authority{created.authority,
                                             unwrap(certificates::key::from_pem(created.authority_key))};
    files.push_back({directory / "ca.crt", created.authority, node_disk::public_mode});
    for (const auto& [stem, wanted] : leaves) {
      const auto leaf = unwrap(certificates::issue(authority, wanted, {now, leaf_life}, certificates::system_random()));
      files.push_back({directory / (stem + ".key"), leaf.key.private_pem()});
      files.push_back({directory / (stem + ".crt"), leaf.certificate_pem, node_disk::public_mode});
    }
    files.push_back({directory / "ca.key", created.authority_key});
  }
  unwrap(disk.save_all(files));
}

void open_shared_keys(const fs::path& directory, pki& out, node_disk& disk) {
  out.files = load_key_files(directory, disk);
  out.ring = keyring_in(out.files);
  out.version = out.ring.version;
  out.authority_pem = out.files.authority;
  const auto trusted = policies::trust::certificates_in(out.authority_pem);
  if (trusted.empty()) throw command_error(fmt::format("{}/ca.crt has no certificate", directory.string()));
  out.authority = {trusted.front(), loaded(certificates::key::from_pem(out.files.authority_key), "the cluster's CA")};
  out.service_account = loaded(certificates::key::from_pem(out.files.service_account_key), "sa.key");
  if (const auto other = certificates::key::from_pem(out.ring.other_service_account_key))
    out.other_service_account_keys = {*other};
  out.cipher = cipher_of(out.files);
}

policies::cluster::key_version saved_key_version(const fs::path& directory, node_disk& disk) {
  if (!disk.exists(directory / "version")) return {}; // The keys were never rotated.
  const auto line = disk.load(directory / "version").value_or("");
  const auto words = text::split(text::trim(line), ' ');
  const auto number = words.size() == 2 ? text::parse_integer<std::int64_t>(words[0]) : std::nullopt;
  if (number) return {*number, std::string(words[1])};
  spdlog::warn("troupe: key_version_unreadable path={}/version", directory.string());
  return {};
}

} // namespace

certificates::certificate_request server_request(const cluster_config& config) {
  return {.common_name = "kube-apiserver",
          .dns_names = server_names(config),
          .ip_addresses = server_addresses(config),
          .server = true};
}

std::vector<std::string> kubelet_addresses(const cluster_config& config) {
  const auto address = text::parse_strict_ip(config.node_ip);
  if (!runtime::runs_containers(config) || !address || address->loopback()) return {};
  return {address->to_string()};
}

certificates::certificate_request admin_request() {
  return {.common_name = "kubernetes-admin", .organizations = {"system:masters"}, .client = true};
}

error_or<pki> open_pki(const cluster_config& config, node_host& host) try {
  fs::path folder = fs::path(config.data_dir) / "pki";
  auto& disk = host.disk();
  unwrap(disk.create_directory(folder));
  pki out;
  if (!config.components().has(policies::cluster::component::apiserver)) {
    out.authority_pem = loaded(disk.load(folder / "ca.crt"), "the cluster's CA");
    out.node = loaded(certificates::load_credential(folder, "node", disk), "the node's certificate");
    out.version = saved_key_version(folder, disk);
    return out;
  }
  const auto now = host.now();
  const auto node = policies::cluster::subject_of({config.node_id, config.node_name, config.control_plane});
  const leaf_requests leaves{
      {"apiserver", server_request(config)},
      {"admin", admin_request()},
      {"node", {node.common_name, node.organizations, node.dns_names, kubelet_addresses(config), true, true}}};
  if (config.founder) create_missing_keys(folder, leaves, now, disk);
  open_shared_keys(folder, out, disk);
  // The check of saved files skips a first start, for which the administrator may have provided the CA.
  if (config.founder && !disk.exists(folder / "node.crt") && !is_key_of(out.files.authority_key, out.authority_pem))
    return failure(fmt::format("{0}/ca.key is not the key of {0}/ca.crt; provide a matching pair, or delete both files",
                               folder.string()));
  const auto open = [&](const std::string& stem) {
    return open_leaf(folder, stem, out.authority, leaves.at(stem), now, disk);
  };
  out.server = open("apiserver");
  out.admin = open("admin");
  out.node = open("node");
  return out;
} catch (const command_error& error) {
  return tl::make_unexpected(error.what());
}

certificates::credential pki::with_chain(certificates::credential leaf) const {
  for (const auto& certificate : ring.cross_certificates)
    leaf.certificate_pem += certificate;
  return leaf;
}

error_or<> save_key_version(const std::string& data_dir, const policies::cluster::key_version& version,
                            node_disk& disk) {
  return disk.save_public(fs::path(data_dir) / "pki/version", fmt::format("{} {}\n", version.number, version.step));
}

error_or<front_proxy> front_proxy_of(const pki& keys, certificates::time_point now) {
  const certificates::validity when{now, authority_life};
  const auto random = certificates::system_random();
  const auto derived_from = [&](const certificates::key& authority_key) {
    return authority_key.derived("front-proxy-ca").and_then([&](const certificates::key& own) {
      return certificates::make_authority("front-proxy-ca", own, when, random);
    });
  };
  auto authority = derived_from(keys.authority.key);
  auto client = authority.and_then([&](const certificates::credential& signer) {
    return certificates::issue(signer, {.common_name = "front-proxy-client", .client = true}, when, random);
  });
  if (!client) return tl::make_unexpected(client.error().message());
  // During a rotation, other API servers sign with the other key.
  if (const auto other = certificates::key::from_pem(keys.ring.other_authority_key).and_then(derived_from))
    authority->certificate_pem += other->certificate_pem;
  return front_proxy{std::move(authority->certificate_pem), std::move(*client)};
}

policies::joining::cluster_settings settings_of(const cluster_config& c) {
  return {c.cluster_id, c.cluster_cidr, c.service_cidr, c.dns_address, c.domain, c.network};
}

policies::joining::cluster_settings requested_settings(const cluster_config& c) {
  return {{}, c.requested().cluster_cidr, c.requested().service_cidr, {}, c.requested().domain, c.requested().network};
}

policies::joining::cluster_identity identity_of(const cluster_config& config, const pki& keys) {
  return {settings_of(config), config.version, keys.files.authority, keys.files.authority_key,
          keys.files.service_account_key};
}

} // namespace troupe::actors::cluster
