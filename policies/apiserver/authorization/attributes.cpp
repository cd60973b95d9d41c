#include "policies/apiserver/authorization/attributes.hpp"
#include "policies/api/label_syntax.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::authorization {

namespace {

/// kube-apiserver makes the text safe for clients that show it as HTML.
std::string sanitized(std::string_view text) {
  return text::replace_all(text::replace_all(text::replace_all(text, "&", "&amp;"), "<", "&lt;"), ">", "&gt;");
}

} // namespace

bool user::in_group(std::string_view group) const noexcept { return std::ranges::find(groups, group) != groups.end(); }

std::string attributes::resource_path() const { return subresource.empty() ? resource : resource + "/" + subresource; }

std::string forbidden_text(const attributes& request) {
  using api::quote_string;
  if (!request.is_resource())
    return fmt::format("User {} cannot {} path {}", quote_string(request.who.name), request.verb,
                       quote_string(request.path));
  auto where = request.ns.empty() ? "at the cluster scope" : "in the namespace " + quote_string(request.ns);
  return fmt::format("User {} cannot {} resource {} in API group {} {}", quote_string(request.who.name), request.verb,
                     quote_string(request.resource_path()), quote_string(request.api_group), where);
}

api::status forbidden_status(const attributes& request, std::string_view reason) {
  auto why = sanitized(forbidden_text(request));
  if (!reason.empty()) why += fmt::format(": {}", reason);
  if (request.is_resource()) return api::forbidden({request.api_group, request.resource}, request.name, why);
  auto out = api::forbidden({}, {}, why);
  out.message = "forbidden: " + why;
  return out;
}

std::string permission_path(std::string_view path) {
  if (path == "/troupe/v1/inspect/logs") return "/troupe/v1/logs";
  constexpr std::string_view inspect = "/troupe/v1/inspect/", actors = "actors/";
  if (!path.starts_with(inspect) || !path.substr(inspect.size()).starts_with(actors)) return std::string(path);
  auto rest = path.substr(inspect.size() + actors.size());
  auto slash = rest.find('/');
  if (slash == rest.npos || slash + 1 == rest.size()) return std::string(path);
  std::string out(inspect);
  return out.append(rest.substr(slash + 1)).append(1, '/').append(rest.substr(0, slash));
}

} // namespace troupe::policies::authorization
