#pragma once
#include "net/certificates/key.hpp"
#include "net/certificates/random.hpp"
#include <chrono>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::net::certificates {

using time_point = std::chrono::system_clock::time_point;

/// A certificate in PEM and its private key.
struct credential {
  std::string certificate_pem;
  certificates::key key;
};

/// When a certificate counts: from a little before `now`, for clocks that are behind, until `now + lifetime`.
struct validity {
  time_point now;
  std::chrono::seconds lifetime{std::chrono::hours(24 * 365)};
};

/// A self-signed authority. It has no path length limit, so that it can sign its successors.
[[nodiscard]] error_or<credential> make_authority(const std::string& common_name, const validity& when,
                                                  const random_source& random);
/// The same with a key that is there. What it signs counts for every such certificate of that name and key.
[[nodiscard]] error_or<credential> make_authority(const std::string& common_name, const key& own, const validity& when,
                                                  const random_source& random);

/// Returns a certificate for `successor` that `authority` has signed. A server that adds it to its chain stays
/// acceptable to clients that trust only `authority`.
[[nodiscard]] error_or<std::string> cross_sign(const credential& authority, const credential& successor,
                                               const validity& when, const random_source& random);

struct certificate_request {
  std::string common_name;
  std::vector<std::string> organizations;
  std::vector<std::string> dns_names;    ///< servers: SAN entries
  std::vector<std::string> ip_addresses; ///< servers: SAN entries
  bool server = false, client = false;   ///< extended key usages
};
/// A new P-256 key with a certificate signed by `authority`.
[[nodiscard]] error_or<credential> issue(const credential& authority, const certificate_request& what,
                                         const validity& when, const random_source& random);
/// The same for a key of somebody else, of which only the public part is known.
[[nodiscard]] error_or<std::string> issue_for(const credential& authority, const key& subject,
                                              const certificate_request& what, const validity& when,
                                              const random_source& random);

/// What a certificate says.
struct certificate_facts {
  std::string common_name, issuer, serial; ///< serial in hexadecimal
  std::vector<std::string> organizations, dns_names, ip_addresses;
  time_point not_before, not_after;
  bool authority = false, server = false, client = false;
  bool signs_authorities = false; ///< It is a CA without a path length limit.
};
/// Reads the first certificate of a PEM text.
[[nodiscard]] error_or<certificate_facts> inspect(std::string_view certificate_pem);

enum class purpose { server, client };
/// Checks chain, time and purpose of the first certificate, as a TLS peer would. `authority_pem` can be a bundle.
[[nodiscard]] error_or<> verify(std::string_view certificate_pem, std::string_view authority_pem, purpose use,
                                time_point now);

/// SHA-256 of the first certificate's public key, hexadecimal: what a join token pins.
[[nodiscard]] error_or<std::string> public_key_hash(std::string_view certificate_pem);

/// A node can miss this many CA rotations.
inline constexpr std::size_t successions_max = 32;

/// Whether `authority` has the key of a `trusted` CA, or of a CA that descends from one. `successions` are results of
/// `cross_sign`, newest first, and may come from anywhere. Unlike TLS, this ignores times and path length limits.
[[nodiscard]] bool is_successor(const std::string& authority, const std::vector<std::string>& trusted,
                                const std::vector<std::string>& successions);

/// Checks that a server can use the certificate with the key. The messages are those of Go's TLS library, which
/// Kubernetes clients know.
[[nodiscard]] error_or<> check_key_pair(std::string_view certificate_pem, std::string_view key_pem);

} // namespace troupe::net::certificates
