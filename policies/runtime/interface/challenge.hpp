#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::oci {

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
