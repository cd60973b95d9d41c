#pragma once
#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// What a pull does with an unsuccessful response of a registry. The reference is containerd's resolver.
namespace troupe::policies::oci {

struct failed_attempt {
  int number = 1;                 ///< counts from 1
  int status = 0;                 ///< 0: the server closed the connection without a response
  int previous_status = 0;        ///< of the attempt before
  bool last_host = true;          ///< There is no other host to fall back to.
  std::string_view retry_after{}; ///< the header's value
};

/// How long to wait before the request is sent to the same host again; nothing if it is not retried.
[[nodiscard]] std::optional<std::chrono::milliseconds> retry_delay(const failed_attempt& attempt);

/// " - Server message: denied: quota exceeded" for a body in the error format of the distribution API. Any other body
/// gives an empty string, because errors appear in events and an image name can point at any server.
[[nodiscard]] std::string server_message(std::string_view body);

/// The URL without the values of its query, except `ns`. Redirects to object storage carry signatures there.
[[nodiscard]] std::string redacted_url(std::string_view url);

/// One way in which a server asks who is there (RFC 9110, section 11.6.1).
struct challenge {
  std::string scheme; ///< in lower case: "bearer", "basic"
  std::map<std::string, std::string, std::less<>>
      details; ///< names in lower case: "realm", "service", "scope", "error"

  [[nodiscard]] std::string detail(std::string_view name) const;
};

/// All challenges of a WWW-Authenticate field. What is malformed ends the list.
[[nodiscard]] std::vector<challenge> parse_challenges(std::string_view field);

} // namespace troupe::policies::oci
