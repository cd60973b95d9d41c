#pragma once
#include "storage/restic/chunker.hpp"
#include "storage/restic/json_list.hpp"
#include "storage/restic/metadata_cache.hpp"
#include "storage/restic/pack.hpp"
#include "storage/restic/scratch_table.hpp"
#include <ctime>

namespace troupe::storage::restic {

struct repository_options {
  std::string password{};
  std::filesystem::path cache_directory{}; ///< `RESTIC_CACHE_DIR`
  space_check has_room{};                  ///< For the cache
};

/// A repository that restic has created. It writes packs, then their index, and the snapshot last, so an interrupted
/// backup leaves only unused data. It takes no lock: the caller must keep `restic prune` from running.
class repository {
public:
  /// Reads the key, the config and the indexes. `blobs` gets an entry for each blob.
  repository(backend& files, scratch_table blobs, const repository_options& options);

  [[nodiscard]] const chunker& file_chunker() const { return chunker_; }
  /// Returns the size of the plaintext if the blob is in the index, or was added.
  [[nodiscard]] std::optional<std::size_t> find(blob_type type, const blob_id& id) const;
  /// Does nothing if the blob exists.
  void add(const blob& content);
  /// Stores the added blobs, and their index.
  void flush();
  /// The plaintext of the blobs that were new.
  [[nodiscard]] std::int64_t added_bytes() const { return added_bytes_; }

  /// Returns the root of the newest snapshot that has the tag.
  [[nodiscard]] std::optional<blob_id> newest_tree(std::string_view tag);
  /// Passes a tree of an earlier snapshot to `reader`. Returns false if the tree cannot be cached.
  bool read_tree(const blob_id& id, json_list_reader& reader);
  /// After a tree was unreadable, the next snapshot must not share any with the earlier ones.
  void forget_trees() { trees_ = blobs_.section("n"); }
  /// Returns the ID of the snapshot, whose only path is /data.
  blob_id add_snapshot(const blob_id& tree, const timespec& time, std::string_view tag);

private:
  struct settings {
    key secret;
    bool allows_compression{};
    std::string id;
    std::uint64_t polynomial{};
  };
  [[nodiscard]] static settings read_settings(backend& files, std::string_view password);
  void read_document(const std::string& type, const std::string& name, const piece_visitor& visit);
  blob_id write_document(const std::string& type, std::string_view json);
  [[nodiscard]] scratch_table table_of(blob_type type) const { return type == blob_type::tree ? trees_ : data_; }
  void load_index();
  void upload_pack(pack_builder& builder);
  void upload_index();

  backend& files_;
  settings settings_;
  chunker chunker_;
  metadata_cache cache_;
  scratch_table blobs_, data_, trees_;
  pack_builder data_pack_, tree_pack_;
  std::string unindexed_packs_; ///< Elements of the next index, with commas
  std::int64_t added_bytes_ = 0;
};

} // namespace troupe::storage::restic
