#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/kubelet/pod/downward.hpp"
#include "policies/text/error.hpp"
#include <compare>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Variables from files that containers write (`env[].valueFrom.fileKeyRef`).
namespace troupe::policies::node {

/// A file in an emptyDir volume of the pod.
struct env_file {
  std::string volume, path;
  friend auto operator<=>(const env_file&, const env_file&) = default;
};
/// What is in them; nothing for one that is not there.
using env_file_texts = std::map<env_file, std::optional<std::string>>;

/// The files that a container's variables come from, each once.
[[nodiscard]] std::vector<env_file> env_files_of(corev1::container container);

/// The value of a key in such a file; nothing if it has no such key. Each value is in single quotes, which may hold
/// several lines: KEY='value' # comment. The error names the line.
[[nodiscard]] error_or<std::optional<std::string>> value_in_env_file(std::string_view text, std::string_view key);

/// The value that a `fileKeyRef` stands for; nothing where it is optional and not there.
[[nodiscard]] error_or<std::optional<std::string>> value_of_file_key(corev1::file_key_selector reference,
                                                                     const env_file_texts& files);

} // namespace troupe::policies::node
