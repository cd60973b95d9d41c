#include "actors/kubelet/offline/state_log.hpp"
#include "policies/kubelet/offline/saved_objects.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::actors::kubelet {

namespace offline = policies::offline;

namespace {
/// A file of up to this size is not worth a rewrite.
constexpr std::size_t rewrite_min_bytes = std::size_t{256} << 10;
} // namespace

state_log::tables state_log::load(const std::vector<api::group_resource>& types, const health::reporter& problems) {
  const auto bytes = disk_->read();
  if (bytes && bytes->empty()) return {};
  auto file = bytes.and_then([&](const std::string& content) { return offline::decode_file(owner_, content); });
  if (!file) {
    problems.record({"OfflineStateIgnored", std::string(offline_state_file), file.error(),
                     "Connect the node to the control plane. It then replaces the file."});
    return {};
  }
  if (file->torn) spdlog::warn("offline: incomplete_write_skipped file={}", offline_state_file);
  written_ = std::move(file->state);
  const auto dropped =
      std::erase_if(written_, [&](const auto& each) { return std::ranges::find(types, each.first) == types.end(); });
  bytes_ = bytes->size();
  bytes_after_rewrite_ = file->first_batch_bytes;
  appendable_ = !file->torn && dropped == 0;
  obsolete_secret_ = file->obsolete_secret;
  return written_;
}

state_disk::outcome state_log::save(tables state) {
  auto bytes = appendable_ ? offline::encode_changes(written_, state) : std::string();
  const bool rewrite = !appendable_ || bytes_ + bytes.size() > std::max(2 * bytes_after_rewrite_, rewrite_min_bytes);
  if (rewrite) bytes = offline::encode_file(owner_, state);
  state_disk::outcome done;
  if (!bytes.empty()) done = rewrite ? disk_->replace(bytes) : disk_->append(bytes);
  appendable_ = done.has_value();
  if (done) {
    bytes_ = rewrite ? bytes.size() : bytes_ + bytes.size();
    if (rewrite) bytes_after_rewrite_ = bytes_;
    obsolete_secret_ = !rewrite && (obsolete_secret_ || offline::has_obsolete_secret(written_, state));
    written_ = std::move(state);
  } else if (!offline::may_keep_saved(written_, std::move(state))) {
    if (const auto removed = disk_->remove(); !removed)
      return tl::unexpected(done.error() + "; the outdated file cannot be removed: " + removed.error());
    written_.clear();
    bytes_ = 0;
    obsolete_secret_ = false;
  }
  return done;
}

} // namespace troupe::actors::kubelet
