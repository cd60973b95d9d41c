#include "storage/restic/snapshot_draft.hpp"
#include "policies/framework/invariant.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/varint.hpp"
#include <fmt/format.h>

namespace troupe::storage::restic {

namespace {

constexpr std::size_t draft_page_bytes = std::size_t{64} << 10;

/// Compresses a tree while it grows, because the JSON of a large directory is five times as large.
class tree_builder {
public:
  void add(const node& entry) {
    pending_.append(std::exchange(is_empty_, false) ? "" : ",").append(to_json(entry));
    if (pending_.size() >= frame_bytes) end_frame();
    if (tree_.compressed.size() > compressed_bytes_max || tree_.size > plaintext_bytes_max)
      throw std::runtime_error(fmt::format("the directory of {:?} has too many files or too much data for one of "
                                           "restic's trees; move some of them to other directories",
                                           entry.name));
  }

  [[nodiscard]] blob finish() {
    pending_ += "]}\n";
    end_frame();
    tree_.id = id_from_digest(hasher_.finish());
    return std::move(tree_);
  }

private:
  static constexpr std::size_t frame_bytes = std::size_t{256} << 10;
  /// Its pack must fit into one request, and restic loads the whole plaintext.
  static constexpr std::size_t compressed_bytes_max = std::size_t{40} << 20,
                               plaintext_bytes_max = std::size_t{512} << 20;

  void end_frame() {
    hasher_.add(pending_);
    tree_.size += pending_.size();
    tree_.compressed += compress(std::exchange(pending_, {}));
  }

  blob tree_{blob_type::tree};
  text::sha256_hasher hasher_;
  std::string pending_ = R"({"nodes":[)";
  bool is_empty_ = true;
};

blob_id upload_innermost_tree(std::vector<tree_builder>& trees, repository& destination) {
  const auto tree = trees.back().finish();
  trees.pop_back();
  destination.add(tree);
  return tree.id;
}

} // namespace

void snapshot_draft::enter() { record(step::enter, {}); }

void snapshot_draft::leave(const node& directory) { record(step::leave, directory); }

void snapshot_draft::add(const node& entry) { record(step::entry, entry); }

void snapshot_draft::add_clone(const node& file, file_source clone) {
  clones_.push_back(std::move(clone));
  record(step::clone, file);
}

void snapshot_draft::record(step kind, const node& entry) {
  text::put_varint(page_, static_cast<std::uint64_t>(kind));
  put_node(page_, entry);
  if (page_.size() >= draft_page_bytes) save_page();
}

void snapshot_draft::save_page() { pages_.put(std::to_string(page_count_++), std::exchange(page_, {})); }

snapshot_draft::summary snapshot_draft::upload(repository& destination, file_contents& contents,
                                               const std::function<void()>& on_progress) {
  save_page();
  summary result;
  std::vector<tree_builder> trees(1);
  std::size_t next_clone = 0;
  for (std::size_t number = 0; number < page_count_; ++number) {
    const auto page = pages_.find(std::to_string(number)).value();
    for (record_reader reader(page); !reader.empty();) {
      on_progress();
      const auto kind = static_cast<step>(reader.number());
      auto entry = take_node(reader);
      if (kind == step::enter) {
        trees.emplace_back();
        continue;
      }
      if (kind == step::leave) entry.subtree = upload_innermost_tree(trees, destination);
      if (kind == step::clone)
        entry.content = contents.read(entry.status, clones_.at(next_clone++), new_chunks::upload);
      invariant(!trees.empty(), "a draft leaves only directories that it has entered");
      contents.upload_staged(entry.content);
      for (const auto& each : entry.content)
        result.file_bytes += each.size;
      trees.back().add(entry);
    }
  }
  invariant(trees.size() == 1, "a draft leaves each directory that it has entered");
  result.root = upload_innermost_tree(trees, destination);
  return result;
}

} // namespace troupe::storage::restic
