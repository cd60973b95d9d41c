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

namespace {

/// A local path that does not start with "..".
void check_local_free_path(report& out, const field_path& at, std::string_view path) {
  check_local_path(out, at, path);
  // "../" is the rule above.
  if (path.starts_with("..") && !path.starts_with("../")) out.invalid(at, path, "must not start with '..'");
}

void check_local_free_path(report& out, const string_field& path) { check_local_free_path(out, path, *path); }

} // namespace

void check_file_access(report& out, const int_field& mode, const int_field& user) {
  if (*mode < 0 || *mode > 0777) out.invalid(mode, "must be a number between 0 and 0777 (octal), both inclusive");
  out.invalid(user, is_user_id(*user));
}

void check_key_to_path(report& out, const corev1::key_to_path_field& item) {
  check_required(out, item.key());
  check_required(out, item.path());
  check_local_free_path(out, item.path());
  check_file_access(out, item.mode(), item.user());
}

void check_downward_file(report& out, const corev1::downward_api_volume_file_field& file) {
  check_required(out, file.path());
  check_local_free_path(out, file.path());
  const auto field = file.field_ref();
  const auto resource = file.resource_field_ref();
  if (field) {
    check_field_reference(out, field, field_reference::volume);
    if (resource) out.invalid(file, "resource", "fieldRef and resourceFieldRef can not be specified simultaneously");
  } else if (resource) {
    check_resource_reference(out, resource, field_reference::volume);
  } else {
    out.required(file, "one of fieldRef and resourceFieldRef is required");
  }
  check_file_access(out, file.mode(), file.user());
}

namespace {

void check_token(report& out, const field_path& projected,
                 const corev1::service_account_token_projection_field& token) {
  check_token_lifetime(out, token.expiration_seconds(), *token.expiration_seconds());
  auto path = *token.path();
  if (path.empty())
    out.required(projected / "path");
  else
    check_local_free_path(out, projected / "path", path);
}

void check_bundle_source(report& out, const corev1::cluster_trust_bundle_projection_field& source) {
  const bool by_name = source.name().is_set(), by_signer = source.signer_name().is_set();
  if (by_name && by_signer) {
    out.invalid_shown(source, json::serialize(source.document()), "only one of name and signerName may be used");
  } else if (by_name) {
    check_required(out, source.name(), "must be a valid object name");
    const auto name = source.name();
    const auto colon = name->rfind(':');
    for (const auto& error : is_trust_bundle_name(*name, name->substr(0, colon == std::string_view::npos ? 0 : colon)))
      out.invalid(name, "not a valid clustertrustbundlename: " + error);
    if (source.label_selector().is_set())
      out.invalid(source.label_selector(), source.label_selector().raw(),
                  "labelSelector must be unset if name is specified");
  } else if (by_signer) {
    check_signer(out, source.signer_name(), *source.signer_name());
    check_label_selector(out, source.label_selector());
  } else {
    out.required(source, "either name or signerName must be specified");
  }
  check_required(out, source.path());
  check_local_free_path(out, source.path());
}

std::array<string_field, 3> certificate_paths(const corev1::pod_certificate_projection_field& source) {
  return {source.credential_bundle_path(), source.key_path(), source.certificate_chain_path()};
}

void check_certificate_source(report& out, const corev1::pod_certificate_projection_field& source) {
  const auto signer = source.signer_name();
  check_signer(out, signer, *signer);
  check_signer_annotations(out, source.user_annotations(), source.user_annotations().if_object());
  check_supported(out, source.key_type(), {"RSA3072", "RSA4096", "ECDSAP256", "ECDSAP384", "ECDSAP521", "ED25519"});
  const auto seconds = source.max_expiration_seconds().value_or(pod_certificate_seconds_min);
  if (seconds < pod_certificate_seconds_min)
    out.invalid(source.max_expiration_seconds(), seconds, "if provided, maxExpirationSeconds must be >= 3600");
  if (const auto seconds_max = pod_certificate_seconds_max(*signer); seconds > seconds_max)
    out.invalid(source.max_expiration_seconds(), seconds,
                fmt::format("if provided, maxExpirationSeconds must be <= {}", seconds_max));
  bool has_path = false;
  for (const auto& path : certificate_paths(source)) {
    has_path = has_path || !path.empty();
    check_local_free_path(out, path);
  }
  if (!has_path)
    out.required(source, "specify at least one of credentialBundlePath, keyPath, and certificateChainPath");
}

} // namespace

void check_projected(report& out, const corev1::projected_volume_source_field& projected) {
  check_file_access(out, projected.default_mode(), projected.default_user());
  std::set<std::string_view> paths;
  auto claim_path = [&](std::string_view path, std::string_view shown_name) {
    if (!path.empty() && !paths.insert(path).second) out.invalid(projected, shown_name, "conflicting duplicate paths");
  };
  for (const auto& source : projected.sources()) {
    int types = 0;
    for (const auto& keyed : {source.secret(), field_cast<corev1::secret_projection_field>(source.config_map())}) {
      if (!keyed) continue;
      ++types;
      check_required(out, keyed.name());
      for (const auto& item : keyed.items()) {
        check_key_to_path(out, item);
        claim_path(*item.path(), *keyed.name());
      }
    }
    if (const auto downward = source.downward_api()) {
      ++types;
      for (const auto& file : downward.items()) {
        check_downward_file(out, {downward, file.document()});
        claim_path(*file.path(), *file.path());
      }
    }
    if (const auto token = source.service_account_token()) {
      ++types;
      check_token(out, projected, token);
    }
    if (const auto bundle = source.cluster_trust_bundle()) {
      ++types;
      check_bundle_source(out, bundle);
      claim_path(*bundle.path(), *bundle.path());
    }
    if (const auto certificate = source.pod_certificate()) {
      ++types;
      check_certificate_source(out, certificate);
      for (const auto& path : certificate_paths(certificate))
        claim_path(*path, *path);
    }
    for (const auto& user :
         {source.service_account_token().user(), source.cluster_trust_bundle().user(), source.pod_certificate().user()})
      out.invalid(user, is_user_id(*user));
    if (types > 1) out.forbidden(source, "may not specify more than 1 volume type per source");
  }
}

} // namespace troupe::policies::validation
