#include "actors/apiserver/auth/authenticate.hpp"
#include "net/http/target.hpp"
#include "policies/apiserver/authorization/impersonation.hpp"
#include "policies/framework/peer_error.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::actors::apiserver {

namespace {

api::result<credentials> by_certificate(const net::tls::identity& certificate, const server_context& context) {
  if (!certificate.verified) return api::failure(api::unauthorized());
  if (context.removed && context.removed->has(certificate))
    return api::failure(
        with_code(api::unauthorized("this node was removed from the cluster"), policies::peer_error::node_removed));
  const auto& uids = certificate.uids;
  if (uids.size() > 1 || (uids.size() == 1 && uids[0].empty())) return api::failure(api::unauthorized());
  user who{certificate.common_name, uids.empty() ? "" : uids[0], certificate.organizations, {}};
  // As a node, a host with the scheduler could bind a pod to itself and read that pod's Secrets.
  if (const auto host = context.removed ? context.removed->restricted_host(certificate) : std::nullopt)
    who = {"troupe:host:" + *host, "", {"troupe:hosts"}, {}};
  who.groups.emplace_back("system:authenticated");
  return credentials{std::move(who), {}};
}

} // namespace

std::string_view bearer_token(const net::http::request& request) {
  constexpr std::string_view scheme = "bearer ";
  auto header = request.fields.find("authorization");
  if (header.size() <= scheme.size() || !net::http::iequals(header.substr(0, scheme.size()), scheme)) return {};
  header.remove_prefix(std::min(header.find_first_not_of(' ', scheme.size()), header.size()));
  return header;
}

api::result<credentials> authenticate(const net::http::request& request, const server_context& context) {
  api::status failure; // Of the certificate
  const bool shown = request.peer && request.peer->certificate.presented;
  if (shown) {
    auto found = by_certificate(request.peer->certificate, context);
    if (found) return found;
    // Somebody else's certificate says nothing about the token beside it.
    failure = std::move(found.error());
  }
  if (auto token = bearer_token(request); !token.empty()) {
    auto found = context.tokens ? context.tokens->verify(token, {}, context.env->now()) : std::nullopt;
    if (!found) return api::failure(shown ? std::move(failure) : api::unauthorized());
    auto who = found->who;
    return credentials{std::move(who), std::move(found)};
  }
  if (shown) return api::failure(std::move(failure));
  return credentials{{"system:anonymous", "", {"system:unauthenticated"}, {}}, {}};
}

namespace {

/// What the headers "Impersonate-User", "-Uid", "-Group" and "-Extra-<key>" say.
policies::authorization::impersonation wish_of(const net::http::request& request) {
  constexpr std::string_view prefix = "impersonate-", extra = "extra-";
  policies::authorization::impersonation out;
  for (auto [field, value] : request.fields) {
    if (field.size() <= prefix.size() || !net::http::iequals(field.substr(0, prefix.size()), prefix)) continue;
    auto what = field.substr(prefix.size());
    if (net::http::iequals(what, "user")) out.name = value;
    if (net::http::iequals(what, "uid")) out.uid = value;
    if (net::http::iequals(what, "group")) out.groups.emplace_back(value);
    if (what.size() <= extra.size() || !net::http::iequals(what.substr(0, extra.size()), extra)) continue;
    const auto key = text::lower(what.substr(extra.size()));
    out.extra[net::http::percent_decode(key).value_or(key)].emplace_back(value);
  }
  return out;
}

} // namespace

bool impersonates(const net::http::request& request) { return !wish_of(request).empty(); }

api::result<user> impersonate(const net::http::request& request, user who, const allow_function& allow) {
  auto wish = wish_of(request);
  if (wish.empty()) return who;
  auto needed = policies::authorization::permissions_for(wish, {who.name, who.uid, who.groups});
  if (!needed) return api::failure(needed.error());
  for (auto& permission : *needed)
    if (auto ok = allow(permission); !ok) return api::failure(ok.error());
  auto groups = policies::authorization::groups_of(wish);
  return user{std::move(wish.name), std::move(wish.uid), std::move(groups), std::move(wish.extra)};
}

} // namespace troupe::actors::apiserver
