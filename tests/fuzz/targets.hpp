#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

/// The parsers that a client can reach without credentials.
namespace troupe::fuzz {

struct target {
  /// Returns whether the input was accepted. Throws if the result violates a property.
  bool (*parse)(std::string_view input);
  std::vector<std::string> seeds; ///< Valid inputs
};

[[nodiscard]] std::map<std::string, target> targets();

// These send the input to a real server, so they also cover the state of its connections.
[[nodiscard]] target http1_target();
[[nodiscard]] target http2_target();

} // namespace troupe::fuzz
