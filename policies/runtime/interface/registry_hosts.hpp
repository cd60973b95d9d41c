#pragma once
#include "policies/text/error.hpp"
#include <chrono>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// Which servers are asked for the images of a registry: the files that containerd reads too
/// (its `hosts.md`: `certs.d/<registry>/hosts.toml`).
namespace troupe::policies::oci {

struct registry_host {
  std::string url; ///< of the API: "https://mirror.example.com/v2"
  bool can_pull = true;
  bool can_resolve = true;   ///< it may say what a tag stands for
  bool skip_verify = false;  ///< its certificate is not looked at
  bool guess_scheme = false; ///< plain HTTP, or else TLS without a certificate that anybody vouches for
  std::vector<std::string> ca_files;
  /// Certificate and key of ours; no key: it is in the same file.
  std::vector<std::pair<std::string, std::string>> client_files;
  std::vector<std::pair<std::string, std::string>> headers;
  std::chrono::milliseconds dial_timeout{30'000};
  friend bool operator==(const registry_host&, const registry_host&) = default;
};

/// Folders below `certs.d` that may tell of a registry, the first one that exists counts.
[[nodiscard]] std::vector<std::string> host_directories(std::string_view registry);

/// The registry itself, as it is asked when nothing is said about it.
[[nodiscard]] registry_host own_host(std::string_view registry);

/// The servers in a `hosts.toml`, in their order: mirrors, then the registry. Relative names of files count from
/// `directory`. The error is a sentence.
[[nodiscard]] error_or<std::vector<registry_host>> parse_hosts(std::string_view text, std::string_view directory,
                                                               std::string_view registry);

/// The registry with the certificates that docker keeps in such a folder: "*.crt" of authorities, "*.cert" with "*.key"
/// of ours.
[[nodiscard]] registry_host host_with_files(std::string_view registry, std::string_view directory,
                                            const std::vector<std::string>& names);

/// Converts a TOML document, such as containerd's configuration, to JSON text.
[[nodiscard]] error_or<std::string> toml_to_json(std::string_view document);

/// Whether the server is told which registry it is asked for: mirrors may stand for several.
[[nodiscard]] bool is_mirror(const registry_host& host, std::string_view registry);

} // namespace troupe::policies::oci
