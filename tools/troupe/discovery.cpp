#include "tools/troupe/discovery.hpp"
#include "actors/process/restart.hpp"
#include "net/certificates/files.hpp"
#include "net/discovery/message.hpp"
#include "policies/cluster/join/discovery.hpp"
#include "policies/text/strings.hpp"
#include "tools/troupe/confidential.hpp"
#include <algorithm>
#include <cstdlib>
#include <deque>
#include <fmt/format.h>

namespace troupe::tools {

using actors::cluster::discovery_variable;

namespace {

namespace discovery = net::discovery;
namespace joining = policies::joining;

constexpr const char* variable = discovery_variable;
/// How long others may answer after the first: who else has this secret comes to light, and all addresses are known.
constexpr auto settle = std::chrono::milliseconds(1500);
constexpr std::size_t nonces_max = 1024; ///< queries whose answers are awaited; older ones are forgotten

/// Queries that went out, and what came back.
struct hunt {
  const discovery::keys& keys;
  net::certificates::random_source random = net::certificates::system_random();
  std::deque<discovery::nonce> asked;
  joining::sightings found;
  joining::search_report report;
  std::chrono::steady_clock::time_point settled{}; ///< `settle` after the first valid response

  error_or<> search(const discovery::search_config& how) {
    const auto sent = discovery::search(
        how, [&] { return ask(); }, [&](std::string_view datagram, const std::string&) { return hear(datagram); });
    if (!sent) return failure("--discover", sent.error());
    report.queries += *sent;
    return {};
  }
  std::string ask() {
    discovery::nonce n{};
    random(n);
    if (asked.size() >= nonces_max) asked.pop_front();
    asked.push_back(n);
    return discovery::encode_query(n, keys.query);
  }
  std::optional<std::chrono::milliseconds> hear(std::string_view datagram) {
    auto got = discovery::read_answer(datagram, keys.answer);
    if (!got) return count(got.error());
    if (std::find(asked.begin(), asked.end(), got->to) == asked.end()) return count(discovery::fault::stale);
    joining::cluster_sighting seen{got->said.ca, got->said.cluster, {}};
    for (auto& text : got->said.addresses)
      if (auto a = joining::parse_address(text)) seen.addresses.push_back(std::move(*a));
    bool first = found.empty();
    if (!found.add(seen)) return count(discovery::fault::malformed);
    if (!first) return std::nullopt;
    settled = std::chrono::steady_clock::now() + settle;
    return settle;
  }
  std::optional<std::chrono::milliseconds> count(discovery::fault why) {
    switch (why) {
    case discovery::fault::forged: ++report.forged; break;
    case discovery::fault::stale: ++report.stale; break;
    case discovery::fault::other_version: ++report.other_version; break;
    case discovery::fault::malformed: ++report.malformed; break;
    }
    return std::nullopt;
  }
};

std::string summary(const joining::cluster_sighting& found, const joining::search_report& seen) {
  std::vector<std::string> at;
  for (auto& a : found.addresses) at.push_back(joining::to_text(a));
  auto ignored = seen.forged + seen.stale + seen.malformed + seen.other_version;
  return fmt::format("found cluster {} at {}{}", found.cluster, fmt::join(at, ", "),
                     ignored == 0 ? "" : fmt::format("; {} unauthenticated responses were ignored", ignored));
}

} // namespace

error_or<std::string> discovery_secret(const actors::cluster::cluster_config& config) {
  const auto& options = config.options.get<actors::cluster::discovery_options>();
  if (!options.given_secret.empty()) return options.given_secret;
  const auto& file = options.secret_file;
  const char* inherited = std::getenv(variable);
  error_or<std::string> secret = std::string(inherited ? inherited : "");
  if (!file.empty()) secret = read_secret_file("--discovery-secret-file", file, "use it to join the cluster");
  if (!secret || (file.empty() && secret->empty())) return secret;
  if (const auto keys = discovery::parse_secret(*secret); !keys)
    return failure(file.empty() ? std::string(variable) : file, keys.error());
  return std::string(text::trim(*secret));
}

error_or<std::optional<discovery::keys>> discovery_keys(const start_settings& s) {
  const auto secret = discovery_secret(s.cluster);
  if (!secret) return tl::make_unexpected(secret.error());
  if (secret->empty()) return std::nullopt;
  return discovery::parse_secret(*secret).value();
}

void forget_discovery_secret() { forget_variable(variable); }

error_or<discovered> discover(const discovery::keys& keys, const discovery::search_config& how,
                              const std::function<bool(const std::string& cause)>& keep_waiting) {
  hunt h{keys};
  for (auto searched = how.limit;; searched += how.limit) {
    if (const auto done = h.search(how); !done) return failure(done.error());
    if (!h.found.empty()) break;
    const auto cause =
        joining::nobody_answers(h.report, std::chrono::duration_cast<std::chrono::seconds>(searched), how.where.port);
    if (!keep_waiting || !keep_waiting(cause)) return failure(cause);
  }
  // A search that ends soon after the first response could miss a second cluster with the same secret.
  auto rest = how;
  rest.limit = std::chrono::ceil<std::chrono::milliseconds>(h.settled - std::chrono::steady_clock::now());
  if (rest.limit.count() > 0)
    if (const auto done = h.search(rest); !done) return failure(done.error());
  auto one = h.found.result();
  if (!one) return tl::make_unexpected(one.error());
  return discovered{joining::encode(joining::join_string{one->addresses, one->ca, keys.token_id, keys.token_secret}),
                    summary(*one, h.report)};
}

} // namespace troupe::tools
