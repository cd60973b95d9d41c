#include "policies/apiserver/admission_policy/static_manifests.hpp"
#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/manifests.hpp"
#include "policies/api/schema/decode.hpp"
#include "policies/apiserver/registry/kind.hpp"
#include "policies/text/error.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::admission_policy {

namespace {

constexpr std::string_view manifest_plugins[] = {"MutatingAdmissionPolicy", "MutatingAdmissionWebhook",
                                                 "ValidatingAdmissionPolicy", "ValidatingAdmissionWebhook"};

error_or<> check_static_restrictions(const api::object& object) {
  if (!object.name().ends_with(".static.k8s.io")) return failure("the name must end with .static.k8s.io");
  if (object.spec().contains("paramKind") || object.spec().contains("paramRef"))
    return failure("a static manifest cannot have spec.paramKind or spec.paramRef");
  for (const auto& hook : api::list_at(object.body(), {"webhooks"}))
    if (api::object_at(hook, {"clientConfig", "service"}))
      return failure("a static manifest needs clientConfig.url instead of clientConfig.service");
  return {};
}

error_or<api::object_ptr> decode_static_manifest(const api::json::value& document) {
  const auto kind =
      api::group_version_kind::parse(api::string_at(document, {"apiVersion"}), api::string_at(document, {"kind"}));
  if (kind.api_version() != "admissionregistration.k8s.io/v1" || !schema::registry::builtin().find(kind))
    return troupe::failure("expected a policy, binding or webhook of admissionregistration.k8s.io/v1");
  auto decoded =
      schema::decode(schema::body_format::json, api::json::serialize(document), kind, schema::field_validation::strict);
  if (!decoded) return tl::unexpected(decoded.error().message);
  const auto& rules = kinds::of(kind);
  if (rules.defaults) rules.defaults(decoded->body);
  const auto errors = validation::validate_create(rules.valid, validation::scope::cluster, decoded->body);
  if (!errors.empty()) return tl::unexpected(errors.front().field + ": " + errors.front().message());
  auto object = api::object::make(std::move(decoded->body));
  if (auto valid = check_static_restrictions(*object); !valid) return failure(valid.error());
  return object;
}

} // namespace

error_or<std::vector<api::json::value>> manifest_documents(std::string_view content) {
  try {
    return kubectl::read_manifests(content);
  } catch (const kubectl::failure& error) {
    return tl::unexpected(error.message);
  }
}

error_or<std::vector<std::string>> manifest_directories(const api::json::value& configuration) {
  const auto* plugins = api::array_at(configuration, {"plugins"});
  if (!plugins) return troupe::failure("an AdmissionConfiguration needs a list of plugins");
  std::vector<std::string> out;
  for (const auto& plugin : *plugins) {
    const auto name = api::string_at(plugin, {"name"});
    if (std::ranges::count(manifest_plugins, name) == 0)
      return tl::unexpected(fmt::format("the plugin \"{}\" cannot be configured; the supported plugins are {}", name,
                                        fmt::join(manifest_plugins, ", ")));
    const auto directory = api::string_at(plugin, {"configuration", "staticManifestsDir"});
    if (!directory.starts_with('/'))
      return tl::unexpected(fmt::format("{}: configuration.staticManifestsDir must be an absolute path", name));
    for (const auto& option : plugin.at("configuration").as_object())
      if (const std::string_view key = option.key();
          key != "apiVersion" && key != "kind" && key != "staticManifestsDir")
        return tl::unexpected(fmt::format("{}: configuration.{} is not supported", name, key));
    if (std::ranges::count(out, directory) == 0) out.emplace_back(directory);
  }
  return out;
}

error_or<std::vector<api::object_ptr>> read_static_manifests(std::string_view content) {
  const auto parsed = manifest_documents(content);
  if (!parsed) return tl::unexpected(parsed.error());
  if (parsed->empty()) return troupe::failure("found no policy or webhook configuration");
  std::vector<api::object_ptr> out;
  std::set<std::pair<std::string_view, std::string_view>> names;
  for (const auto& document : *parsed) {
    const auto kind = api::string_at(document, {"kind"}), name = api::string_at(document, {"metadata", "name"});
    const auto object = decode_static_manifest(document);
    if (!object) return tl::unexpected(fmt::format("{} \"{}\": {}", kind, name, object.error()));
    if (!names.emplace(kind, name).second) return tl::unexpected(fmt::format("{} \"{}\" is defined twice", kind, name));
    out.push_back(*object);
  }
  auto unbound = names;
  for (const auto& object : out) {
    const auto kind = object->kind(), policy_name = api::string_at(object->spec(), {"policyName"});
    if (!kind.ends_with("Binding")) continue;
    const std::pair target(kind.substr(0, kind.rfind("Binding")), policy_name);
    if (!names.contains(target))
      return tl::unexpected(
          fmt::format("{} \"{}\": the manifests lack its policy \"{}\"", kind, object->name(), policy_name));
    unbound.erase(target);
  }
  for (const auto& [kind, name] : unbound)
    if (kind.ends_with("Policy"))
      return tl::unexpected(fmt::format("{} \"{}\" has no effect; add a binding to the manifests", kind, name));
  return out;
}

} // namespace troupe::policies::admission_policy
