#include "policies/apiserver/validation/webhook_client.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::validation {

namespace {

void check_webhook_url(report& out, const field_path& at, std::string_view url) {
  constexpr std::string_view form = "; desired format: https://host[/path]";
  if (std::ranges::any_of(url, [](char c) { return static_cast<unsigned char>(c) <= ' ' || c == 0x7f; }))
    return out.required(at, fmt::format("url must be a valid URL: it has a space or a control character{}", form));
  const auto end = url.find("://");
  const auto scheme = end == url.npos ? std::string_view() : url.substr(0, end);
  const auto rest = end == url.npos ? std::string_view() : url.substr(end + 3);
  const auto host = rest.substr(0, rest.find_first_of("/?#"));
  if (scheme != "https") out.invalid(at, scheme, fmt::format("'https' is the only allowed URL scheme{}", form));
  if (host.empty()) out.invalid(at, host, fmt::format("host must be specified{}", form));
  if (auto sign = host.find('@'); sign != host.npos)
    out.invalid(at, host.substr(0, sign), "user information is not permitted in the URL");
  if (auto sign = rest.find('#'); sign != rest.npos)
    out.invalid(at, rest.substr(sign + 1), "fragments are not permitted in the URL");
  if (auto sign = rest.find('?'); sign != rest.npos)
    out.invalid(at, rest.substr(sign + 1), "query parameters are not permitted in the URL");
}

void check_webhook_path(report& out, const field_path& at, std::string_view path) {
  if (path.empty() || path == "/") return;
  if (path[0] != '/') return out.invalid(at, path, "must start with a '/'");
  auto rest = path.substr(1);
  for (std::size_t i = 0; !rest.empty(); ++i) {
    const auto segment = text::take_until(rest, '/');
    if (segment.empty())
      out.invalid(at, path, fmt::format("segment[{}] may not be empty", i));
    else
      for (auto& wrong : is_dns_subdomain(segment))
        out.invalid(at, path, fmt::format("segment[{}]: {}", i, wrong));
  }
}

} // namespace

void check_service_reference(report& out, const field_path& at, const json::object& service) {
  check_required(out, string_field(at / "name", service.if_contains("name")));
  check_required(out, string_field(at / "namespace", service.if_contains("namespace")));
  const auto port = api::int_at(service, {"port"});
  for (auto& wrong : is_port_number(port))
    out.invalid(at / "port", port, "port is not valid: " + wrong);
  check_webhook_path(out, at / "path", api::string_at(service, {"path"}));
}

void check_webhook_client(report& out, const field_path& at, const json::object& client) {
  auto* service = api::object_at(client, {"service"});
  if (client.contains("url") == (service != nullptr))
    return out.required(at, "exactly one of url or service is required");
  service ? check_service_reference(out, at / "service", *service)
          : check_webhook_url(out, at / "url", api::string_at(client, {"url"}));
}

std::string_view review_version(const json::array* versions) noexcept {
  if (versions)
    for (auto& version : *versions)
      if (version == "v1" || version == "v1beta1") return version.get_string();
  return {};
}

void check_review_versions(report& out, const field_path& at, const json::array* versions) {
  if (!versions || versions->empty()) return out.required(at, "must specify one of v1, v1beta1");
  std::set<std::string_view> seen;
  for (const auto& [version_at, version] : strings_in(at, versions)) {
    if (!seen.insert(version).second) out.invalid(version_at, version, "duplicate version");
    out.invalid(version_at, version, is_dns_1035_label(version));
  }
  if (review_version(versions).empty())
    out.invalid_shown(at, json::serialize(*versions), "must include at least one of v1, v1beta1");
}

} // namespace troupe::policies::validation
