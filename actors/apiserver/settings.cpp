#include "actors/apiserver/settings.hpp"
#include "actors/apiserver/context.hpp"
#include "actors/framework/settings/table.hpp"
#include "net/http/target.hpp"
#include "net/tls/context.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/api/hardening.hpp"
#include "policies/apiserver/admission/optional_plugins.hpp"
#include "policies/apiserver/admission_policy/static_manifests.hpp"
#include "policies/apiserver/audit/policy.hpp"
#include "policies/apiserver/authentication/issuer.hpp"
#include "policies/framework/settings_objects.hpp"
#include "policies/text/address_span.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/formats.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"
#include <filesystem>
#include <fmt/format.h>

namespace troupe::actors::apiserver {

namespace {

error_or<> validate_tls_sans(const std::string& list) {
  namespace formats = policies::validation;
  const auto lowercase = text::lower(list);
  for (const auto name : policies::services::comma_separated(lowercase))
    if (!name.empty() && !formats::parse_ip(name) && !formats::is_dns_subdomain(name).empty() &&
        !formats::is_wildcard_subdomain(name).empty())
      return failure(fmt::format("\"{}\" is not a DNS name or an IP address", name));
  return {};
}

error_or<> normalize_unicast_address(std::string& value) {
  auto valid = settings::validate_unicast_address(value);
  if (valid) value = policies::validation::canonical_ip(value);
  return valid;
}

error_or<> validate_listen_address(const std::string& value) {
  if (value.empty() || text::parse_strict_ip(value)) return {};
  return failure(value + " is not an IP address such as 0.0.0.0, 127.0.0.1 or ::");
}

/// k3s passes the flag of kube-apiserver as --kube-apiserver-arg=enable-admission-plugins=NAMES.
error_or<> strip_k3s_prefix(std::string& value) {
  constexpr std::string_view prefix = "enable-admission-plugins=";
  if (!value.starts_with(prefix)) return failure(fmt::format("only {}NAMES is supported", prefix));
  value.erase(0, prefix.size());
  return {};
}

settings::parsed_field admission_plugins_field(std::vector<std::string>& enabled) {
  const auto add = [&enabled](const std::string& list) -> error_or<> {
    for (const auto name : policies::services::comma_separated(list)) {
      if (name.empty()) continue;
      if (auto valid = policies::admission::check_enabled_plugin(name); !valid) return valid;
      enabled.emplace_back(name);
    }
    return {};
  };
  return {.set = add, .get = [&enabled] { return text::join(enabled, ","); }, .repeats = true};
}

/// Rewrites only the forms that older releases reject. Rewriting a value that is already stored would start a rollout.
error_or<> normalize_cache_ttl(std::string& value) {
  if (value.empty()) return {};
  const auto parsed = units::parse(value, settings::up_to_a_week);
  if (parsed && value.find_first_not_of("0123456789hms") != std::string::npos)
    value = units::canonical_text(*parsed, units::dimension::duration);
  return settings::without_value(parsed);
}

error_or<> validate_oidc(const access_options& c) {
  if (c.issuer_url.empty() && c.client_id.empty()) return {};
  if (!c.configuration_file.empty()) return failure("authentication-config cannot be used with the oidc settings");
  const auto issuer =
      policies::authentication::issuer_of({c.issuer_url, c.client_id, c.username_claim, c.username_prefix,
                                           c.groups_claim, c.groups_prefix, c.required_claims},
                                          "");
  return settings::without_value(issuer);
}

error_or<> validate_namespace_list(std::string_view list) {
  for (const auto name : text::split(list, ','))
    if (!name.empty() && !policies::validation::is_dns_label(name).empty())
      return failure(fmt::format("\"{}\" is not a namespace name; separate the names with commas and no spaces", name));
  return {};
}

void declare_profile(settings::table& table) {
  using policies::cluster::component;
  auto& hardening = table.edit<policies::hardening>();
  table
      .add("pod-security-exempt-namespaces", "NAME", &hardening.exempt_namespaces,
           "Namespaces that the hardened profile does not restrict, in addition to kube-system")
      .check(validate_namespace_list);
  table
      .add("profile", "PROFILE", &hardening.profile,
           "With hardened, restrict pods, deny external IPs and names, and write an audit log")
      .one_of({"default", "hardened"})
      .stored_for({component::apiserver, component::kubelet, component::ingress});
}

settings::parsed_field node_ports_field(policies::strategy::node_port_range& range) {
  const auto set = [&range](const std::string& input) {
    const auto parsed = policies::strategy::node_port_range::parse(input);
    if (parsed) range = *parsed;
    return settings::require(parsed.has_value(), input + " is not a port range such as 30000-32767");
  };
  return {set, [&range] { return fmt::format("{}-{}", range.first, range.last); }};
}

void declare_tolerations(settings::table& table) {
  auto& seconds = table.edit<server_context>().tolerations;
  const auto valid = units::whole_seconds(0, UINT32_MAX * units::second);
  table.section(settings::help_group::node_failures, settings::scope::cluster,
                {policies::cluster::component::apiserver});
  table.add("default-not-ready-toleration-seconds", "DURATION", settings::unit_count_field(seconds.not_ready, valid),
            "How long a new pod without its own toleration stays on a node that is not ready");
  table.add("default-unreachable-toleration-seconds", "DURATION",
            settings::unit_count_field(seconds.unreachable, valid),
            "How long a new pod without its own toleration stays on an unreachable node");
}

error_or<> validate_tracing_endpoint(const std::string& url) {
  return settings::require(url.empty() || (net::http::parse_url(url) && url.find_first_of("@?# ") == url.npos),
                           "the value must be a URL such as http://192.0.2.7:4318, without credentials or a query");
}

void declare_tracing(settings::table& table) {
  auto& traces = table.edit<server_context>().traces;
  table.section(settings::help_group::traces, settings::scope::cluster, {policies::cluster::component::apiserver});
  table.add("tracing-endpoint", "URL", &traces.endpoint, "OTLP/HTTP collector to export traces to (default: none)")
      .check(validate_tracing_endpoint);
  table.add("tracing-sampling-rate", "FRACTION", &traces.sampling_rate, "Share of API requests to trace and export")
      .range(0, 1);
  table.add("tracing-ca-file", "FILE", &traces.ca_file, "CA bundle to verify the collector (default: the system CAs)")
      .file(settings::ca_bundle_format);
}

void declare_access(settings::table& table) {
  auto& access = table.edit<access_options>();
  table.constrain([&access] { return validate_oidc(access); });
  table.section(settings::help_group::oidc, settings::scope::cluster, {policies::cluster::component::apiserver});
  table
      .add("authentication-config", "FILE", &access.configuration_file,
           "AuthenticationConfiguration file with one or more providers; replaces the --oidc flags")
      .file(authentication_config_format);
  table.add("oidc-issuer-url", "URL", &access.issuer_url, "URL of the provider, such as https://login.example.com");
  table.add("oidc-client-id", "ID", &access.client_id, "Audience that tokens must have");
  table.add("oidc-ca-file", "FILE", &access.ca_file, "CA bundle to verify the provider (default: the system CAs)")
      .file(settings::ca_bundle_format);
  table.add("oidc-username-claim", "CLAIM", &access.username_claim, "Claim that holds the username");
  table.add("oidc-username-prefix", "PREFIX", &access.username_prefix,
            "Prefix for usernames, or - for none (default: ISSUER#, or none for the email claim)");
  table.add("oidc-groups-claim", "CLAIM", &access.groups_claim, "Claim that holds the user's groups");
  table.add("oidc-groups-prefix", "PREFIX", &access.groups_prefix, "Prefix for group names, such as oidc:");
  table.add("oidc-required-claim", "KEY=VALUE", &access.required_claims, "Claim that every token must have");
  table
      .add("oidc-signing-algs", "ALGORITHM", &access.signing_algorithms, "Accepted signing algorithms (default: RS256)")
      .one_of({"RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512"});

  table.section(settings::help_group::webhooks, settings::scope::cluster, {policies::cluster::component::apiserver});
  table
      .add("authentication-token-webhook-config-file", "FILE", &access.authentication.file,
           "Kubeconfig of a webhook that authenticates bearer tokens")
      .file(webhook_kubeconfig_format)
      .credential();
  table
      .add("authentication-token-webhook-version", "VERSION", &access.authentication.version,
           "API version of the TokenReview requests")
      .one_of({"v1", "v1beta1"});
  table
      .add("authentication-token-webhook-cache-ttl", "DURATION", &access.authentication.allowed_ttl,
           "How long to cache authentication responses")
      .normalize(normalize_cache_ttl);
  table
      .add("authorization-webhook-config-file", "FILE", &access.authorization.file,
           "Kubeconfig of a webhook that authorizes requests that RBAC does not allow")
      .file(webhook_kubeconfig_format)
      .credential();
  table
      .add("authorization-webhook-version", "VERSION", &access.authorization.version,
           "API version of the SubjectAccessReview requests")
      .one_of({"v1", "v1beta1"});
  table
      .add("authorization-webhook-cache-authorized-ttl", "DURATION", &access.authorization.allowed_ttl,
           "How long to cache \"allowed\" responses")
      .normalize(normalize_cache_ttl);
  table
      .add("authorization-webhook-cache-unauthorized-ttl", "DURATION", &access.authorization.denied_ttl,
           "How long to cache \"denied\" responses")
      .normalize(normalize_cache_ttl);
}

} // namespace

void declare_settings(settings::table& table) {
  auto& listener = table.edit<listener_options>();
  table.section(settings::help_group::node, settings::scope::cluster, {policies::cluster::component::apiserver});
  table.add("tls-san", "NAME", &listener.tls_sans, "Additional DNS name or IP address for the API server's certificate")
      .check(validate_tls_sans)
      .persist(settings::persistence::saved, "tlsSANs");
  table.section(settings::help_group::ports, settings::scope::host);
  table.add("api-port", "PORT", &table.config().api_port, "Port of the Kubernetes API; 0 picks a free port")
      .note_given(listener.port_given);
  table.add("api-address", "IP", &listener.address, "Address that the Kubernetes API listens on")
      .normalize(validate_listen_address);
  table.section(settings::help_group::ports, settings::scope::cluster, {policies::cluster::component::apiserver});
  table.add("api-vip", "IP", &listener.vip, "Unused IP address on the LAN that one healthy API server announces")
      .normalize(normalize_unicast_address);
  table.add("service-node-port-range", "FIRST-LAST", node_ports_field(table.edit<server_context>().services.node_ports),
            "Ports that Services can use as node ports");

  auto& log = table.edit<audit_options>();
  table.constrain([&log] {
    return settings::require(log.policy_file.empty() == log.log_path.empty(),
                             "audit-policy-file and audit-log-path must be set together");
  });
  table.section(settings::help_group::audit, settings::scope::cluster, {policies::cluster::component::apiserver});
  table
      .add("audit-policy-file", "FILE", &log.policy_file,
           "Audit policy (audit.k8s.io/v1) that selects the requests to log (default: no audit log)")
      .file(audit_policy_format);
  table.add("audit-log-path", "FILE", &log.log_path, "File to write audit events to, or - for standard output");
  table.add("audit-log-maxsize", "SIZE",
            settings::unit_count_field(log.rotation.megabytes, units::sizes(units::mebibyte, 0, units::mebibyte << 20)),
            "Size at which the log is rotated, in Mi if it has no unit; 0 means never");
  table.add("audit-log-maxage", "DURATION",
            settings::unit_count_field(log.rotation.days, units::durations(units::day, 0, 36'500 * units::day)),
            "How long to keep rotated logs, in days if it has no unit; 0 means no limit");
  table.add("audit-log-maxbackup", "COUNT", &log.rotation.backups, "Number of rotated logs to keep; 0 means no limit")
      .range(0, 1 << 20);
  table.add("audit-log-format", "FORMAT", &log.format, "Format of audit events").one_of({"json"});

  const auto plugins = admission_plugins_field(table.edit<server_context>().admission_plugins);
  table.section(settings::help_group::admission, settings::scope::cluster, {policies::cluster::component::apiserver});
  table.add("enable-admission-plugins", "NAMES", plugins,
            "Comma-separated admission plugins to enable; DenyServiceExternalIPs is the only optional one");
  table
      .add("kube-apiserver-arg", "enable-admission-plugins=NAMES", plugins,
           "The k3s spelling of --enable-admission-plugins")
      .normalize(strip_k3s_prefix)
      .stored_for({});
  table
      .add("admission-control-config-file", "FILE", &table.edit<server_context>().admission_config_file,
           "Static admission policies and webhooks, or an AdmissionConfiguration that names their directories")
      .file(admission_config_format);
  declare_profile(table);
  declare_access(table);
  declare_tracing(table);
  declare_tolerations(table);
}

namespace {

/// The fields of a kubeconfig that name a file, each with the field that embeds it.
constexpr std::pair<std::string_view, std::string_view> kubeconfig_file_fields[] = {
    {"certificate-authority", "certificate-authority-data"},
    {"client-certificate", "client-certificate-data"},
    {"client-key", "client-key-data"},
    {"tokenFile", "token"}};

struct kubeconfig_context {
  api::json::object cluster, user;
};

api::json::object kubeconfig_entry(const api::json::value& config, const std::string& kind, std::string_view name) {
  if (const auto* list = api::array_at(config, {kind + "s"}))
    for (const auto& entry : *list)
      if (const auto* found = api::object_at(entry, {kind}); found && api::string_at(entry, {"name"}) == name)
        return *found;
  return {};
}

/// The parser's own errors can quote a credential, so an invalid document only gives an empty result.
kubeconfig_context current_kubeconfig_context(const std::string& content) {
  const auto document = policies::documents::document::read(content, {.lenient = true});
  if (!document) return {};
  const auto& config = document->value();
  const auto context = kubeconfig_entry(config, "context", api::string_at(config, {"current-context"}));
  return {kubeconfig_entry(config, "cluster", api::string_at(context, {"cluster"})),
          kubeconfig_entry(config, "user", api::string_at(context, {"user"}))};
}

/// Keeps only the current context, so that other credentials in the file stay on this host.
error_or<std::string> flatten_kubeconfig(const std::string& path) {
  auto content = settings::read_setting_file(path);
  if (!content) return content;
  auto current = current_kubeconfig_context(*content);
  for (auto* entry : {&current.cluster, &current.user})
    for (const auto& [field, embedded] : kubeconfig_file_fields) {
      const std::string file(api::string_at(*entry, {field}));
      entry->erase(field);
      if (file.empty() || !api::string_at(*entry, {embedded}).empty()) continue;
      auto data = settings::read_setting_file(std::filesystem::path(path).parent_path() / file);
      if (!data) return data;
      (*entry)[embedded] = embedded == "token" ? std::string(text::trim(*data)) : text::encode_base64(*data);
    }
  api::json::object out{{"apiVersion", "v1"}, {"kind", "Config"}, {"current-context", "webhook"}};
  const auto add = [&out](const std::string& kind, const api::json::object& entry) {
    out[kind + "s"].emplace_array().push_back(api::json::object{{"name", "webhook"}, {kind, entry}});
  };
  add("cluster", current.cluster);
  add("user", current.user);
  add("context", {{"cluster", "webhook"}, {"user", "webhook"}});
  return api::json::serialize(out);
}

error_or<> validate_webhook_kubeconfig(const std::string& content) {
  const auto current = current_kubeconfig_context(content);
  if (!api::string_at(current.cluster, {"server"}).starts_with("https://"))
    return failure("the value must be a kubeconfig whose current context has an https:// server");
  if (api::object_at(current.user, {"exec"})) return failure("a webhook cannot use a credential plugin");
  for (const auto* entry : {&current.cluster, &current.user})
    for (const auto& [field, embedded] : kubeconfig_file_fields)
      if (!api::string_at(*entry, {field}).empty())
        return failure(
            fmt::format("{} names a file that other hosts lack; use {}, or 'troupe config set'", field, embedded));
  const auto ca = text::decode_base64(api::string_at(current.cluster, {"certificate-authority-data"}));
  const auto certificate = text::decode_base64(api::string_at(current.user, {"client-certificate-data"}));
  const auto key = text::decode_base64(api::string_at(current.user, {"client-key-data"}));
  if (!ca || !certificate || !key) return failure("a certificate or key is not valid base64");
  net::tls::client_options options;
  options.ca_pem = *ca;
  options.certificate_pem = *certificate;
  options.key_pem = *key;
  return settings::without_value(net::tls::context::client(options));
}

error_or<std::set<std::string>> manifest_files(const std::vector<std::string>& directories) {
  std::set<std::string> out;
  for (const auto& directory : directories) {
    std::error_code error;
    for (std::filesystem::directory_iterator at(directory, error), end; !error && at != end; at.increment(error))
      if (const auto suffix = text::lower(at->path().extension().string());
          suffix == ".yaml" || suffix == ".yml" || suffix == ".json")
        out.insert(at->path().string());
    if (error) return failure(fmt::format("{}: {}", directory, error.message()));
  }
  return out;
}

/// Replaces an AdmissionConfiguration by the manifests in its directories, which other hosts lack.
error_or<std::string> flatten_admission_config(const std::string& path) {
  using policies::admission_policy::manifest_documents;
  auto content = settings::read_setting_file(path);
  const auto parsed = content.and_then(manifest_documents);
  // An empty value would turn the setting off.
  if (parsed && parsed->empty()) return tl::unexpected(path + ": found no policy or webhook configuration");
  if (!parsed || parsed->size() != 1 || api::string_at(parsed->front(), {"kind"}) != "AdmissionConfiguration")
    return content;
  const auto files = policies::admission_policy::manifest_directories(parsed->front()).and_then(manifest_files);
  if (!files) return tl::unexpected(files.error());
  constexpr auto bytes_max = policies::stored_settings::value_bytes_max;
  std::string out;
  for (const auto& file : *files) {
    auto manifest = settings::read_setting_file(file);
    if (!manifest) return manifest;
    const auto documents = manifest_documents(*manifest);
    if (!documents) return failure(fmt::format("{}", file), documents.error());
    for (const auto& document : *documents)
      out.append(api::json::serialize(document)).push_back('\n');
    if (out.size() > bytes_max) return failure(fmt::format("the manifests are larger than {} KiB", bytes_max >> 10));
  }
  if (out.empty()) return tl::unexpected(path + ": its directories contain no manifests");
  return out;
}

} // namespace

error_or<std::vector<api::object_ptr>> read_admission_manifests(const std::string& path) {
  if (path.empty()) return {};
  auto objects = flatten_admission_config(path).and_then(policies::admission_policy::read_static_manifests);
  if (!objects) return failure("--admission-control-config-file", objects.error());
  return objects;
}

const settings::file_format admission_config_format{
    settings::validate_with<policies::admission_policy::read_static_manifests>, flatten_admission_config};
const settings::file_format audit_policy_format{settings::validate_with<policies::audit::read_policy>};
const settings::file_format authentication_config_format{
    settings::validate_with<policies::authentication::read_issuers>};
const settings::file_format webhook_kubeconfig_format{validate_webhook_kubeconfig, flatten_kubeconfig};

} // namespace troupe::actors::apiserver
