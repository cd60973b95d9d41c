#include "policies/cluster/interface/join_identity.hpp"
#include "policies/text/address.hpp"
#include <fmt/format.h>

namespace troupe::policies::joining {

namespace {

namespace json = api::json;

/// Format 2 is written only for clusters with IPv6, which older releases cannot restore.
constexpr std::int64_t ipv4_format = 1, ipv6_format = 2;

tl::unexpected<error> bad(std::string why) { return failure(std::move(why)); }

} // namespace

std::string encode(const cluster_identity& c) {
  const auto format = services::has_ipv6(c.settings.cluster_cidr) ? ipv6_format : ipv4_format;
  json::object out{{"format", format}, {"program", c.program}, {"cluster", document(c.settings)},
                   {"authority", c.authority}};
  if (c.has_keys()) out["authorityKey"] = c.authority_key;
  if (c.has_keys()) out["serviceAccountKey"] = c.service_account_key;
  if (!c.omitted_shards.empty()) out["omittedShards"] = json::array(c.omitted_shards.begin(), c.omitted_shards.end());
  return json::serialize(out);
}

error_or<cluster_identity> decode_cluster_identity(std::string_view text) {
  boost::system::error_code error;
  auto value = json::parse(text, error);
  auto* o = error ? nullptr : value.if_object();
  if (!o) return bad("its cluster description is not a JSON object");
  if (auto version = api::int_at(*o, {"format"}); version != ipv4_format && version != ipv6_format)
    return bad(fmt::format("it describes its cluster in format {}, which this version does not support", version));
  auto text_of = [&](std::string_view name) { return std::string(api::string_at(*o, {name})); };
  cluster_identity out;
  if (auto* c = api::object_at(*o, {"cluster"})) out.settings = settings_in(*c);
  out.program = text_of("program");
  out.authority = text_of("authority");
  out.authority_key = text_of("authorityKey");
  out.service_account_key = text_of("serviceAccountKey");
  if (const auto* omitted = o->if_contains("omittedShards"); omitted && omitted->is_array())
    for (const auto& id : omitted->get_array())
      if (id.is_int64()) out.omitted_shards.push_back(static_cast<std::uint32_t>(id.get_int64()));
  auto& s = out.settings;
  if (s.id.empty() || s.cluster_cidr.empty() || s.service_cidr.empty() || out.authority.empty() ||
      out.authority_key.empty() != out.service_account_key.empty())
    return bad("its cluster description is incomplete");
  return out;
}

} // namespace troupe::policies::joining
