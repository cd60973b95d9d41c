#include "policies/framework/peer_error.hpp"
#include <array>

namespace troupe::policies {

namespace {

struct peer_error_spelling {
  peer_error code;
  std::string_view name;
  /// Releases up to 0.3.0 send no code, and have this in their message. It must not follow changes of today's message.
  std::string_view released_text;
};

constexpr auto peer_errors = std::to_array<peer_error_spelling>({
    {peer_error::node_removed, "NodeRemoved", "this node was removed from the cluster"},
    {peer_error::node_cloned, "NodeCloned", "this data directory is a copy"},
    {peer_error::unsupported_query, "UnsupportedQuery", "this version does not support the query"},
    {peer_error::untrusted_caller, "UntrustedCaller", "accepts queries only from control-plane nodes"},
    {peer_error::no_store, "NoStore", "it has no store"},
    {peer_error::not_a_member, "NotAMember", "the node is not a member of shard"},
    {peer_error::waiting_for_store, "WaitingForStore", "waiting for the store: "},
});

std::string name_of(peer_error code) {
  const auto* found = std::ranges::find(peer_errors, code, &peer_error_spelling::code);
  return std::string(found == peer_errors.end() ? "Other" : found->name);
}

} // namespace

api::status with_code(api::status rejection, peer_error code) {
  rejection.details.causes.push_back({.reason = name_of(code), .message = {}, .field = {}});
  return rejection;
}

api::json::object error_report(std::string_view message, peer_error code) {
  return {{"error", message}, {"errorCode", name_of(code)}};
}

peer_error peer_error_in(const api::json::value& document) {
  const auto& causes = api::list_at(document, {"details", "causes"});
  const auto name =
      causes.empty() ? api::string_at(document, {"errorCode"}) : api::string_at(causes.back(), {"reason"});
  const auto message = api::string_at(document, {api::string_at(document, {"kind"}) == "Status" ? "message" : "error"});
  for (const auto& each : peer_errors)
    if (name.empty() ? message.find(each.released_text) != std::string_view::npos : name == each.name) return each.code;
  return peer_error::other;
}

} // namespace troupe::policies
