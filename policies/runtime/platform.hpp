#pragma once
#include "policies/runtime/image.hpp"
#include "policies/text/error.hpp"
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// For which machines an image is, and which of several images a node takes (as containerd's `platforms` package).
namespace troupe::policies::oci {

struct platform {
  std::string os = "linux";
  std::string architecture; ///< as Go calls it: "amd64", "arm"
  std::string variant;      ///< "v7"; empty for the usual one of its architecture
  friend bool operator==(const platform&, const platform&) = default;
};

/// Of a machine as `uname` calls it: "x86_64", "armv7l".
[[nodiscard]] platform platform_of_machine(std::string_view machine);
/// "linux/arm/v7"
[[nodiscard]] std::string platform_text(const platform& p);

/// How far an image's platform is from the node's: 0 is its own; nothing: it does not run there.
[[nodiscard]] std::optional<unsigned> platform_distance(const platform& node, const platform& image);

/// The entry of an index that suits the node best, the first of equals. One that names no platform is taken if there is
/// no better one. The error says what the index has.
[[nodiscard]] error_or<descriptor> manifest_for(const platform& node, const index_document& index);

/// The images in the index of an archive. Entries of one name that say for which platform they are, are one image.
[[nodiscard]] error_or<std::vector<descriptor>> images_for(const platform& node, const index_document& index);

} // namespace troupe::policies::oci
