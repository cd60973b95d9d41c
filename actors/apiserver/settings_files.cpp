#include "actors/apiserver/settings_files.hpp"
#include "net/tls/context.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/apiserver/admission_policy/static_manifests.hpp"
#include "policies/apiserver/audit/policy.hpp"
#include "policies/apiserver/authentication/issuer.hpp"
#include "policies/framework/settings_objects.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/strings.hpp"
#include <filesystem>
#include <fmt/format.h>

namespace troupe::actors::apiserver {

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

std::string webhook_kubeconfig_error(const std::string& content) {
  const auto current = current_kubeconfig_context(content);
  if (!api::string_at(current.cluster, {"server"}).starts_with("https://"))
    return "the value must be a kubeconfig whose current context has an https:// server";
  if (api::object_at(current.user, {"exec"})) return "a webhook cannot use a credential plugin";
  for (const auto* entry : {&current.cluster, &current.user})
    for (const auto& [field, embedded] : kubeconfig_file_fields)
      if (!api::string_at(*entry, {field}).empty())
        return fmt::format("{} names a file that other hosts lack; use {}, or 'troupe config set'", field, embedded);
  const auto ca = text::decode_base64(api::string_at(current.cluster, {"certificate-authority-data"}));
  const auto certificate = text::decode_base64(api::string_at(current.user, {"client-certificate-data"}));
  const auto key = text::decode_base64(api::string_at(current.user, {"client-key-data"}));
  if (!ca || !certificate || !key) return "a certificate or key is not valid base64";
  net::tls::client_options options;
  options.ca_pem = *ca;
  options.certificate_pem = *certificate;
  options.key_pem = *key;
  const auto usable = net::tls::context::client(options);
  return usable ? "" : usable.error().message();
}

std::string audit_policy_error(const std::string& content) {
  const auto parsed = policies::audit::read_policy(content);
  return parsed ? "" : parsed.error().message();
}

std::string authentication_config_error(const std::string& content) {
  const auto parsed = policies::authentication::read_issuers(content);
  return parsed ? "" : parsed.error().message();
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

std::string admission_config_error(const std::string& content) {
  const auto parsed = policies::admission_policy::read_static_manifests(content);
  return parsed ? "" : parsed.error().message();
}

} // namespace

error_or<std::vector<api::object_ptr>> read_admission_manifests(const std::string& path) {
  if (path.empty()) return {};
  auto objects = flatten_admission_config(path).and_then(policies::admission_policy::read_static_manifests);
  if (!objects) return failure("--admission-control-config-file", objects.error());
  return objects;
}

const settings::file_format admission_config_format{admission_config_error, flatten_admission_config};
const settings::file_format audit_policy_format{audit_policy_error};
const settings::file_format authentication_config_format{authentication_config_error};
const settings::file_format webhook_kubeconfig_format{webhook_kubeconfig_error, flatten_kubeconfig};

} // namespace troupe::actors::apiserver
