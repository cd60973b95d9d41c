#pragma once
#include "policies/runtime/interface/config.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// The documents of an image (OCI image specification 1.0, docker's schema 2 and its save format).
namespace troupe::policies::oci {

struct descriptor {
  std::string media_type, digest;
  std::uint64_t size = 0;
  std::string name;         ///< from the annotations of an index: `io.containerd.image.name` or `…ref.name`
  std::string architecture; ///< of an index entry; empty: not said
  std::string os;
  std::string variant; ///< of the architecture: "v7"
};

struct index_document {
  std::vector<descriptor> manifests;
};
struct manifest_document {
  descriptor config;
  std::vector<descriptor> layers; ///< lowest first
};
struct config_document {
  image_config run;
  std::vector<std::string> diff_ids; ///< digests of the uncompressed layers, lowest first
};
/// One image of docker's manifest.json.
struct saved_image {
  std::string config; ///< path in the archive
  std::vector<std::string> tags;
  std::vector<std::string> layers; ///< paths in the archive, lowest first
};

/// All refuse documents whose digests or paths do not have the right form. Errors are sentences.
[[nodiscard]] error_or<index_document> parse_index(std::string_view text);
[[nodiscard]] error_or<manifest_document> parse_manifest(std::string_view text);
[[nodiscard]] error_or<config_document> parse_config(std::string_view text);
[[nodiscard]] error_or<std::vector<saved_image>> parse_saved(std::string_view text);

[[nodiscard]] bool is_index(std::string_view media_type) noexcept;

/// The full name that an annotation of an OCI archive stands for: "busybox:1.35" and "1.35" alike may be found there; a
/// word without ':' and '/' is taken for a repository. Empty if it is no name.
[[nodiscard]] std::string name_of_annotation(std::string_view text);

// Entries of layer archives (OCI image specification, "Image Layer Filesystem Changeset").

/// The entry's path relative to the root, without "." parts and doubled slashes: "./a//b/" is "a/b", the root is "".
/// Empty optional for one with ".." or a zero byte, which no honest archive has.
[[nodiscard]] std::optional<std::string> safe_path(std::string_view path);

enum class entry_kind {
  plain,    ///< to be made
  whiteout, ///< ".wh.<name>": <name> of the layers below is gone
  opaque,   ///< ".wh..wh..opq": nothing of the layers below is seen in this directory
  reserved, ///< other names that begin with ".wh..wh.": to be ignored
};

struct layer_entry {
  entry_kind kind = entry_kind::plain;
  std::string path; ///< of the file; for a whiteout of the file that is gone, for an opaque mark of the directory
};

/// What an entry with a safe path means.
[[nodiscard]] layer_entry classify(std::string_view safe);

// For which machines an image is, and which of several images a node takes (as containerd's `platforms` package).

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
