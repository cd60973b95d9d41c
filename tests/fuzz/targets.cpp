#include "tests/fuzz/targets.hpp"
#include "net/certificates/jwt.hpp"
#include "net/certificates/signing_request.hpp"
#include "net/discovery/message.hpp"
#include "net/dns/cache.hpp"
#include "net/http/target.hpp"
#include "net/lan/frames.hpp"
#include "net/tls/openssl.hpp"
#include "policies/apiserver/authorization/attributes.hpp"
#include "policies/apiserver/interface/bootstrap_secret.hpp"
#include "policies/apiserver/interface/negotiation.hpp"
#include "policies/apiserver/managed_fields/track.hpp"
#include "policies/apiserver/routing/health.hpp"
#include "policies/apiserver/routing/request_path.hpp"
#include "policies/cluster/interface/join_messages.hpp"
#include "policies/dns/dns_answer.hpp"
#include "policies/text/duration.hpp"
#include "tests/net/http/loopback.hpp"

namespace troupe::fuzz {

namespace {

namespace certificates = net::certificates;

void require(bool condition, const char* property) {
  if (!condition) throw std::logic_error(property);
}

std::span<const std::uint8_t> bytes_of(std::string_view input) {
  return {reinterpret_cast<const std::uint8_t*>(input.data()), input.size()};
}

std::string text_of(const std::vector<std::uint8_t>& bytes) { return {bytes.begin(), bytes.end()}; }

/// The API server reads the path, the query and some headers before it authorizes a request.
bool parse_request_part(std::string_view input) {
  namespace routing = policies::routing;
  (void)policies::managed_fields::manager_of_agent(input);
  (void)routing::wants_indented("", input);
  bool accepted = routing::negotiate(input).has_value();
  for (const auto& [name, value] : net::http::parse_query(input))
    accepted |= text::parse_duration(value).has_value();
  const auto path = net::http::percent_decode(input);
  if (!path || !path->starts_with('/')) return accepted;
  (void)policies::authorization::permission_path(*path);
  if (!routing::health_endpoint_of(*path).empty()) (void)routing::check_health(*path, {}, true, {&*path, 1});
  const auto parsed = routing::parse_path(*path);
  if (!parsed) return accepted;
  for (const auto& name : {parsed->ns, parsed->name, parsed->resource})
    require(name != ".." && name.find('/') == std::string::npos, "a name must not leave its key prefix");
  return true;
}

bool parse_bearer_token(std::string_view token) {
  const auto& key = net::http::identities::get().user.key;
  static const certificates::key_set keys({key});
  require(!keys.verify_token(token), "a token without our signature must be rejected");
  const auto parts = certificates::split_token(token);
  if (!parts) return policies::authentication::parse_bootstrap_token(token).has_value();
  require(!certificates::is_signed_by(*parts, key.native()), "a wrong signature must be rejected");
  return parts->claims().has_value();
}

/// The TLS server reads these fields even from a certificate that it does not trust.
bool parse_client_certificate(std::string_view der) {
  const auto* at = bytes_of(der).data();
  const net::tls::x509_ptr certificate(d2i_X509(nullptr, &at, std::ssize(der)));
  if (certificate) {
    (void)net::tls::common_name_of(X509_get_subject_name(certificate.get()));
    (void)net::tls::organizations_of(X509_get_subject_name(certificate.get()));
    (void)net::tls::names_of_type(net::tls::alternative_names(certificate.get()), GEN_DNS);
  }
  ERR_clear_error();
  return certificate != nullptr;
}

bool parse_credential(std::string_view input) {
  if (parse_bearer_token(input) || parse_client_certificate(input)) return true;
  const auto join = policies::joining::decode_join_request(input);
  return join && certificates::verify_signing_request(join->signing_request);
}

std::vector<std::string> credential_seeds() {
  const auto& all = net::http::identities::get();
  policies::joining::join_request join;
  join.token_id = "bcd246", join.secret = "secret", join.name = "a", join.program = "0.2.0", join.address = "10.0.0.2";
  join.signing_request = certificates::make_signing_request(all.user.key, "a", {}).value();
  std::vector<std::string> seeds{"abcdef.0123456789abcdef", encode(join),
                                 certificates::sign_token({{"iss", "a"}, {"exp", 1}}, all.stranger.key).value()};
  for (const auto& pem : {all.server.certificate_pem, all.user.certificate_pem}) {
    const net::tls::x509_ptr parsed(PEM_read_bio_X509(net::tls::reader(pem).get(), nullptr, nullptr, nullptr));
    const auto der = net::tls::writer();
    i2d_X509_bio(der.get(), parsed.get());
    seeds.push_back(net::tls::written(der.get()));
  }
  return seeds;
}

policies::services::dns_index sample_dns_index() {
  using namespace policies::services;
  const auto ports = std::make_shared<const std::vector<dns_port>>(1, dns_port{"_http._tcp", 80});
  dns_index index{.namespaces = {"shop"}};
  index.services["shop"]["web"] = std::make_shared<dns_service>(dns_service{.endpoints = {{"web-0", {}, ports}}});
  return index;
}

/// Queries come from pods, and responses from upstream servers.
bool parse_dns(std::string_view input) {
  static const auto index = sample_dns_index();
  const auto message = net::dns::decode(bytes_of(input));
  if (!message) return false;
  for (const auto& question : message->questions)
    (void)answer_dns(index, question.name, static_cast<std::uint16_t>(question.kind));
  if (message->questions.size() != 1) return true;
  const auto sent = encode(net::dns::cache(1).put(*message, {}), 512);
  require(sent.size() <= 512, "a response must fit into the client's buffer");
  require(sent.empty() || net::dns::decode(sent), "a forwarded response must be well-formed");
  return true;
}

std::vector<std::string> dns_seeds() {
  using net::dns::type;
  std::vector<std::string> seeds;
  for (const std::string name : {"_http._tcp.web.shop.svc.cluster.local", "10-0-0-1.shop.pod.cluster.local",
                                 "1.0.0.10.in-addr.arpa", "1.0.d.f.ip6.arpa"})
    seeds.push_back(
        text_of(net::dns::encode({.questions = {{name, type::any}},
                                  .answers = {{name, type::srv, 1, 60, net::dns::srv_data(1, 1, 80, name)}},
                                  .authorities = {{name, type::soa, 1, 60, net::dns::soa_data("a", "b", 1, 1)}},
                                  .udp_size = 1232})));
  return seeds;
}

constexpr std::string_view discovery_key = "0123456789abcdef0123456789abcdef";

/// Every host on the LAN can send discovery datagrams, ARP, and the claims of load balancers.
bool parse_lan_packet(std::string_view input) {
  const auto arp = net::lan::decode_arp(bytes_of(input));
  require(!arp || net::lan::decode_arp(encode(*arp)) == arp, "ARP must survive a round trip");
  return arp || net::lan::decode_advertisement(bytes_of(input)) || net::discovery::read_query(input, discovery_key) ||
         net::discovery::read_answer(input, discovery_key);
}

std::vector<std::string> lan_seeds() {
  return {text_of(encode(net::lan::arp_message{})), text_of(encode(net::lan::advertisement{1, {{}, {}}}).front()),
          net::discovery::encode_query({}, discovery_key),
          net::discovery::encode_answer({}, {std::string(64, 'a'), "name", {"10.0.0.1:6443"}}, discovery_key)};
}

} // namespace

// tests/suites/catalog.py reads the names from here.
std::map<std::string, target> targets() {
  std::map<std::string, target> all;
  all["credentials"] = {parse_credential, credential_seeds()};
  all["dns"] = {parse_dns, dns_seeds()};
  all["http1"] = http1_target();
  all["http2"] = http2_target();
  all["lan"] = {parse_lan_packet, lan_seeds()};
  all["request"] = {parse_request_part,
                    {"/apis/apps/v1/watch/namespaces/a/deployments/b", "/api/v1/namespaces/a/pods/b:80/proxy/c%20d",
                     "/readyz/ping", "/troupe/v1/join", "timeout=1h2.5s&pretty=true",
                     "application/json;as=Table;v=v1;g=meta.k8s.io;q=0.5, */*"}};
  return all;
}

} // namespace troupe::fuzz
