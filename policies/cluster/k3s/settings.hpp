#pragma once
#include "policies/api/cli/text.hpp"
#include <functional>

/// Translates the configuration files of k3s. All scalars in the documents are strings, as they were written.
namespace troupe::policies::k3s {

namespace json = boost::json;
using kubectl::view;
using kubectl::words;

/// The result for one setting, or for one argument of a setting such as `kubelet-arg`.
struct translation {
  std::string source{};  ///< Never contains a credential.
  std::string setting{}; ///< Empty if the source is not translated
  std::string value{};   ///< Lists are comma-separated.
  std::string note{};    ///< Says what to do instead, if `setting` is empty.
};

/// Applies a later file to `merged`. A key replaces the earlier value, unless it ends with "+".
void merge_config(json::object& merged, const json::object& file);
[[nodiscard]] bool is_true(view value);
/// Translates a top-level field of a KubeletConfiguration. The patches of kind use this too.
[[nodiscard]] translation translate_kubelet_field(const std::string& field, view value);
/// Returns the fields of a KubeletConfiguration file or directory, or nothing if the path does not exist.
using kubelet_config_reader = std::function<std::optional<json::object>(const std::string& path)>;
/// Replaces `config` and `config-dir` in `kubelet-arg` by one argument for each field. Other arguments take precedence.
void expand_kubelet_config(json::object& config, const kubelet_config_reader& read);
/// `known` has the names of Troupe's settings. The result is empty if `name` is not a known setting of k3s.
[[nodiscard]] std::vector<translation> translate_setting(const std::string& name, view value, const words& known);
/// Has at least one entry for each key, and adds the defaults of k3s that workloads may depend on.
[[nodiscard]] std::vector<translation> translate_config(const json::object& config, const words& known);
struct s3_destination {
  std::string url{};
  std::string credentials{}; ///< The content of an AWS credentials file
};
/// If `config` has a complete S3 destination for snapshots, this removes its settings and returns it.
[[nodiscard]] std::optional<s3_destination> take_s3_destination(json::object& config);
/// Returns Troupe's configuration file.
[[nodiscard]] json::object settings_of(const std::vector<translation>& all);
/// Returns what to write in Troupe's configuration file instead of a setting of k3s, or an empty string.
[[nodiscard]] std::string equivalent_of(const std::string& name, view value, const words& known);

/// Returns the paths in the EnvironmentFile lines of a systemd unit. `name` is the unit's name without ".service".
[[nodiscard]] words environment_files(const std::string& unit, const std::string& name);
/// Adds the flags and variables of a systemd unit to `config`, and returns the results for those that it cannot add.
/// Flags replace a setting or extend its list, and variables are only defaults. Throws a `failure` if the unit does not
/// start a server or an agent.
[[nodiscard]] std::vector<translation> merge_service(json::object& config, const std::string& unit,
                                                     const std::string& environment_file);

} // namespace troupe::policies::k3s
