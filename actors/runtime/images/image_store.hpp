#pragma once
#include "actors/runtime/images/layer_store.hpp"
#include "actors/runtime/interface/messages.hpp"
#include "net/registry/digest.hpp"
#include "policies/api/image_reference.hpp"
#include "policies/runtime/image.hpp"
#include "policies/runtime/interface/config.hpp"
#include "policies/text/error.hpp"
#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::actors::runtime {

/// An image with all of its layers unpacked.
struct stored_image {
  std::string id;                   ///< digest of the configuration
  std::vector<std::string> tags;    ///< full names with a tag
  std::vector<std::string> digests; ///< full names with a digest
  std::vector<std::string> layers;  ///< digests of the unpacked layers, lowest first
  std::uint64_t size_bytes = 0;
  std::vector<std::string> entrypoint, cmd, env, volumes;
  std::string working_dir, user, stop_signal;
  std::int32_t opened_by = -1;      ///< as in `image_info`; not kept

  [[nodiscard]] policies::oci::image_config run() const;
  [[nodiscard]] image_info info() const;
};

/// How far a pull is, in bytes as they come from the registry.
struct pull_state {
  std::atomic<std::uint64_t> done{0}, total{0}; ///< total 0: not known yet
  std::stop_source stop;                        ///< Cancels the pull.
};

/// Images on disk:
///
///   index.json      what there is; replaced as a whole
///   l/<20 hex>/     one unpacked layer each, named by its digest
///   tmp/            work in progress: <pid>-<n>
///
/// All calls block. Threads and processes may share one store: changes of the list take the lock file.
class image_store {
public:
  using names = std::vector<std::string>;
  /// `hosts_directory` is an additional certs.d. It defaults to the one that the node uses.
  explicit image_store(std::string directory, std::string hosts_directory = "");

  /// Loads an OCI layout (directory or tar archive) or docker's save archive. All digests are checked. Of images for
  /// several platforms the node's own is taken.
  [[nodiscard]] error_or<names> load(const std::string& path);
  /// Fetches from a registry or its mirrors (`certs.d` beside the store, in /etc/containerd or /etc/docker). Errors are
  /// texts as in `policies/runtime/pull_error.hpp`. Complete layers stay for the next try, unless the pull
  /// was canceled or exceeded a limit. `state` shows the progress, and is reset at the end.
  [[nodiscard]] error_or<stored_image> pull(const pull_request& request,
                                            const std::shared_ptr<pull_state>& state = std::make_shared<pull_state>());

  [[nodiscard]] std::vector<stored_image> list() const;
  /// By full or short name, name with digest, id, or the id's first digits.
  [[nodiscard]] std::optional<stored_image> find(const std::string& text) const;
  /// Gives an image another full name, and removes that name from other images.
  [[nodiscard]] error_or<> add_tag(const std::string& image, const std::string& tag);
  /// Forgets a name or, by id, an image; layers that nothing uses go with the last one.
  [[nodiscard]] error_or<> remove(const std::string& text);
  [[nodiscard]] disk_usage usage() const;
  /// Removes what processes that are gone left unfinished.
  void clean();
  /// Removes the temporary files of pulls and imports whose process was killed.
  void remove_abandoned_files() const;
  /// Whether an index exists, and neither of its copies can be read.
  [[nodiscard]] bool has_lost_index() const;
  [[nodiscard]] std::string index_path() const;

  [[nodiscard]] const layer_store& layers() const noexcept { return layers_; }
  /// Directory that the layers' short names are relative to, and the short name of a layer.
  [[nodiscard]] std::string layer_root() const { return layers_.root(); }
  [[nodiscard]] static std::string layer_name(const std::string& diff_id) { return layer_store::name_of(diff_id); }

  /// One image to be stored, with its files at hand.
  struct source {
    std::string config;                   ///< content
    std::vector<std::string> layer_files; ///< lowest first
    names layer_digests;                  ///< of the files as they are; empty: unknown
    names tags, digests;
  };
  [[nodiscard]] error_or<stored_image> add(const source& from);

private:
  class lock;
  friend class image_pull;
  error_or<names> load_layout(const std::string& directory);
  error_or<names> load_saved(const std::string& directory);
  error_or<source> read_layout(const std::string& directory, const policies::oci::descriptor& at);
  error_or<> add_layers(const source& from, const names& diff_ids, const layer_store::hold& held, unpack_guard& guard);
  /// Removes the layers that failed pulls and imports have left.
  void remove_unused_layers();
  error_or<> write_index(const std::vector<stored_image>& all);
  /// Puts an image whose layers are here into the list.
  error_or<stored_image> record(const std::string& config, std::uint64_t size, names tags, const names& digests);

  std::string directory_, hosts_directory_;
  layer_store layers_;
};

using net::registry::digest_of;

/// Unpacks a layer archive, in any compression, into an empty directory as an overlay's lower directory. Nothing is
/// written outside of it, whatever the archive says. An empty digest is not checked.
[[nodiscard]] error_or<> unpack_layer(const block_source& from, const std::string& diff_id,
                                      const std::string& directory, unpack_guard& guard,
                                      implied_directories* implied = nullptr);
/// Unpacks the regular files of a tar archive that holds an image, in any compression.
[[nodiscard]] error_or<> unpack_archive(const std::string& file, const std::string& directory, unpack_guard& guard);

/// What this machine runs.
[[nodiscard]] policies::oci::platform machine_platform();

} // namespace troupe::actors::runtime
