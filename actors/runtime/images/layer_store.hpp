#pragma once
#include "actors/runtime/images/byte_blocks.hpp"
#include "actors/runtime/images/unpack_guard.hpp"
#include "net/process/fd.hpp"
#include "net/process/user_namespace.hpp"
#include "policies/text/error.hpp"
#include <chrono>
#include <functional>
#include <set>
#include <string>
#include <string_view>

/// Unpacking differs from containerd's. An entry that escapes the root is an error, and a layer may replace its own
/// directory. A directory that is listed after its files loses the extended attributes of lower layers. A new directory
/// without an entry gets group 0, even if its parent has an inherited setgid bit.
namespace troupe::actors::runtime {

/// Directories that a layer needs for its files but has no entry for, relative to the layer's root.
using implied_directories = std::set<std::string>;

/// Unpacked layers, each ready to be a lower directory of an overlay, shared by images. Threads and processes may use
/// one store at once: who wants a layer that another one unpacks waits for it.
class layer_store {
public:
  explicit layer_store(std::string directory);

  /// Short names are relative to `root()`: the kernel takes one page of mount options.
  [[nodiscard]] std::string root() const { return directory_ + "/l"; }
  [[nodiscard]] static std::string name_of(const std::string& diff_id) { return diff_id.substr(7, 20); }
  [[nodiscard]] bool has(const std::string& diff_id) const;
  /// Empty for a layer that a release without this record unpacked.
  [[nodiscard]] implied_directories implied_in(const std::string& diff_id) const;

  /// Keeps layers of an image that is not in the list yet from being swept. May be shared by threads.
  class hold {
  public:
    explicit hold(const layer_store& s);
    void add(const std::string& layer) const;

  private:
    net::process::fd file_;
  };

  /// Unpacks a layer unless it is here. `open` is called only if it is wanted. If another pull or import is
  /// unpacking the layer, this waits up to `wait_max` and then unpacks its own copy: the other source may be stalled.
  [[nodiscard]] error_or<> keep(const hold& by, const std::string& diff_id, unpack_guard& guard,
                                std::chrono::milliseconds wait_max,
                                const std::function<error_or<block_source>()>& open);
  /// Removes all layers but those of these names, those in use and those held.
  void sweep(const std::set<std::string>& names);

private:
  [[nodiscard]] net::process::fd lock_file() const;
  [[nodiscard]] std::string implied_file(const std::string& name) const { return directory_ + "/implied/" + name; }
  [[nodiscard]] error_or<> record_implied(const std::string& name, const implied_directories& implied) const;
  std::string directory_;
};

// In a user namespace, an overlay is mounted with `userxattr` and reads its instructions from `user.overlay.`.

[[nodiscard]] inline const char* opaque_attribute() {
  return net::process::in_user_namespace() ? "user.overlay.opaque" : "trusted.overlay.opaque";
}

/// An image must not set these attributes.
[[nodiscard]] inline bool is_reserved_attribute(std::string_view key) {
  return key.starts_with("trusted.") || (net::process::in_user_namespace() && key.starts_with("user.overlay."));
}

} // namespace troupe::actors::runtime
