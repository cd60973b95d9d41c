#include "policies/apiserver/registry/certificates/signer_names.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/apiserver/validation/metadata.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::validation {

void check_no_backsteps(report& out, const field_path& at, std::string_view path) {
  for (auto rest = path; !rest.empty();)
    if (text::take_until(rest, '/') == "..") return out.invalid(at, path, "must not contain '..'");
}

void check_local_path(report& out, const field_path& at, std::string_view path) {
  if (path.starts_with('/')) out.invalid(at, path, "must be a relative path");
  check_no_backsteps(out, at, path);
}

void check_local_free_path(report& out, const field_path& at, std::string_view path) {
  check_local_path(out, at, path);
  // "../" is the rule above.
  if (path.starts_with("..") && !path.starts_with("../")) out.invalid(at, path, "must not start with '..'");
}

void check_file_mode(report& out, const field_path& at, const json::object& in, std::string_view name) {
  auto mode = api::int_at(in, {name});
  if (mode < 0 || mode > 0777)
    out.invalid(at / name, mode, "must be a number between 0 and 0777 (octal), both inclusive");
}

void check_file_owner(report& out, const field_path& at, const json::object& in, std::string_view name) {
  const auto id = api::int_at(in, {name});
  out.invalid(at / name, id, is_user_id(id));
}

void check_key_to_path(report& out, const field_path& at, const json::object& item) {
  check_required(out, at, item, "key");
  check_required(out, at, item, "path");
  check_local_free_path(out, at / "path", api::string_at(item, {"path"}));
  check_file_mode(out, at, item, "mode");
  check_file_owner(out, at, item, "user");
}

void check_downward_file(report& out, const field_path& at, const json::object& file) {
  check_required(out, at, file, "path");
  check_local_free_path(out, at / "path", api::string_at(file, {"path"}));
  auto *field = api::object_at(file, {"fieldRef"}), *resource = api::object_at(file, {"resourceFieldRef"});
  if (field) {
    check_field_reference(out, at / "fieldRef", *field, field_reference::volume);
    if (resource) out.invalid(at, "resource", "fieldRef and resourceFieldRef can not be specified simultaneously");
  } else if (resource) {
    check_resource_reference(out, at / "resourceFieldRef", *resource, field_reference::volume);
  } else {
    out.required(at, "one of fieldRef and resourceFieldRef is required");
  }
  check_file_mode(out, at, file, "mode");
  check_file_owner(out, at, file, "user");
}

namespace {

void check_token(report& out, const field_path& projected, const field_path& at, const json::object& token) {
  check_token_lifetime(out, at / "expirationSeconds", api::int_at(token, {"expirationSeconds"}));
  auto path = api::string_at(token, {"path"});
  if (path.empty())
    out.required(projected / "path");
  else
    check_local_free_path(out, projected / "path", path);
}

void check_bundle_source(report& out, const field_path& at, const json::object& source) {
  const bool by_name = !absent(source, "name"), by_signer = !absent(source, "signerName");
  if (by_name && by_signer) {
    out.invalid_shown(at, json::serialize(source), "only one of name and signerName may be used");
  } else if (by_name) {
    check_required(out, at, source, "name", "must be a valid object name");
    const auto name = api::string_at(source, {"name"});
    const auto colon = name.rfind(':');
    for (const auto& error : is_trust_bundle_name(name, name.substr(0, colon == name.npos ? 0 : colon)))
      out.invalid(at / "name", name, "not a valid clustertrustbundlename: " + error);
    if (!absent(source, "labelSelector"))
      out.invalid(at / "labelSelector", source.if_contains("labelSelector"),
                  "labelSelector must be unset if name is specified");
  } else if (by_signer) {
    check_signer(out, at / "signerName", api::string_at(source, {"signerName"}));
    check_label_selector(out, at / "labelSelector", api::object_at(source, {"labelSelector"}));
  } else {
    out.required(at, "either name or signerName must be specified");
  }
  check_required(out, at, source, "path");
  check_local_free_path(out, at / "path", api::string_at(source, {"path"}));
}

constexpr std::string_view certificate_path_fields[] = {"credentialBundlePath", "keyPath", "certificateChainPath"};

void check_certificate_source(report& out, const field_path& at, const json::object& source) {
  const auto signer = api::string_at(source, {"signerName"});
  check_signer(out, at / "signerName", signer);
  check_signer_annotations(out, at / "userAnnotations", api::object_at(source, {"userAnnotations"}));
  check_supported(out, at / "keyType", api::string_at(source, {"keyType"}),
                  {"RSA3072", "RSA4096", "ECDSAP256", "ECDSAP384", "ECDSAP521", "ED25519"});
  const auto seconds = api::int_at(source, {"maxExpirationSeconds"}, pod_certificate_seconds_min);
  if (seconds < pod_certificate_seconds_min)
    out.invalid(at / "maxExpirationSeconds", seconds, "if provided, maxExpirationSeconds must be >= 3600");
  if (const auto seconds_max = pod_certificate_seconds_max(signer); seconds > seconds_max)
    out.invalid(at / "maxExpirationSeconds", seconds,
                fmt::format("if provided, maxExpirationSeconds must be <= {}", seconds_max));
  bool has_path = false;
  for (const auto field : certificate_path_fields) {
    const auto path = api::string_at(source, {field});
    has_path = has_path || !path.empty();
    check_local_free_path(out, at / field, path);
  }
  if (!has_path) out.required(at, "specify at least one of credentialBundlePath, keyPath, and certificateChainPath");
}

} // namespace

void check_projected(report& out, const field_path& at, const json::object& projected) {
  check_file_mode(out, at, projected, "defaultMode");
  check_file_owner(out, at, projected, "defaultUser");
  std::set<std::string_view> paths;
  auto claim_path = [&](std::string_view path, std::string_view shown_name) {
    if (!path.empty() && !paths.insert(path).second) out.invalid(at, shown_name, "conflicting duplicate paths");
  };
  for (const auto& [entry, source] : objects_in(at, projected, "sources")) {
    int types = 0;
    for (auto type : {"secret", "configMap"}) {
      auto* keyed = api::object_at(source, {type});
      if (!keyed) continue;
      ++types;
      auto keyed_at = entry / type;
      check_required(out, keyed_at, *keyed, "name");
      for (const auto& [item_at, item] : objects_in(keyed_at, *keyed, "items")) {
        check_key_to_path(out, item_at, item);
        claim_path(api::string_at(item, {"path"}), api::string_at(*keyed, {"name"}));
      }
    }
    if (auto* downward = api::object_at(source, {"downwardAPI"})) {
      ++types;
      auto downward_at = entry / "downwardAPI";
      for (const auto& file : objects_in(api::array_at(*downward, {"items"}))) {
        check_downward_file(out, downward_at, file);
        claim_path(api::string_at(file, {"path"}), api::string_at(file, {"path"}));
      }
    }
    if (auto* token = api::object_at(source, {"serviceAccountToken"})) {
      ++types;
      check_token(out, at, entry / "serviceAccountToken", *token);
    }
    if (auto* bundle = api::object_at(source, {"clusterTrustBundle"})) {
      ++types;
      check_bundle_source(out, entry / "clusterTrustBundle", *bundle);
      claim_path(api::string_at(*bundle, {"path"}), api::string_at(*bundle, {"path"}));
    }
    if (auto* certificate = api::object_at(source, {"podCertificate"})) {
      ++types;
      check_certificate_source(out, entry / "podCertificate", *certificate);
      for (const auto field : certificate_path_fields)
        claim_path(api::string_at(*certificate, {field}), api::string_at(*certificate, {field}));
    }
    for (const auto* type : {"serviceAccountToken", "clusterTrustBundle", "podCertificate"})
      if (const auto* credential = api::object_at(source, {type}))
        check_file_owner(out, entry / type, *credential, "user");
    if (types > 1) out.forbidden(entry, "may not specify more than 1 volume type per source");
  }
}

} // namespace troupe::policies::validation
