#include "storage/restic/file_contents.hpp"
#include "policies/text/varint.hpp"
#include <fmt/format.h>

namespace troupe::storage::restic {

namespace {

/// The JSON of a file's chunk is the largest form of it.
constexpr std::size_t chunk_json_bytes = 67;

std::string inode_key(const struct stat& status) {
  std::string key;
  text::put_varint(key, status.st_ino);
  return key;
}

blob data_blob(const blob_id& id, std::string_view data) { return {blob_type::data, id, data.size(), compress(data)}; }

} // namespace

file_contents::file_contents(repository& destination, staging_area& staging, const scratch_table& table,
                             std::size_t memory_bytes)
    : repository_(destination), staging_(staging), files_(table.section("f")), measured_(table.section("m")),
      memory_bytes_(memory_bytes) {}

void file_contents::load(const blob_id& root, const std::function<void()>& on_progress) {
  for (std::vector pending{root}; !pending.empty();) {
    const auto tree = pending.back();
    pending.pop_back();
    json_list_reader reader(memory_bytes_, [&](const api::json::object& element) {
      on_progress();
      auto entry = summary_from_json(element);
      if (S_ISDIR(entry.status.st_mode)) pending.push_back(entry.subtree);
      if (S_ISREG(entry.status.st_mode)) load_file(std::move(entry));
    });
    // The files of a tree that is not available are read again.
    repository_.read_tree(tree, reader);
  }
}

void file_contents::load_file(node file) {
  for (auto& each : file.content) {
    const auto size = repository_.find(blob_type::data, each.id);
    if (!size || *size > chunker::chunk_bytes_max) return; // The destination has lost a part of it.
    each.size = static_cast<std::uint32_t>(*size);
  }
  remember(file);
}

void file_contents::remember(const node& file) {
  std::string record;
  put_node(record, file);
  files_.put(inode_key(file.status), record);
}

std::optional<node> file_contents::find(const struct stat& status) const {
  const auto record = files_.find(inode_key(status));
  if (!record) return std::nullopt;
  record_reader reader(*record);
  return take_node(reader);
}

std::optional<std::vector<chunk>> file_contents::find_unchanged(const struct stat& status) const {
  auto known = find(status);
  if (!known || known->status.st_ctim.tv_sec == 0 || !is_same_version(known->status, status)) return std::nullopt;
  return std::move(known->content);
}

void file_contents::check_chunk_count(std::size_t count) const {
  if (const auto most = memory_bytes_ / chunk_json_bytes; count >= most)
    throw file_too_large(fmt::format("the node's memory budget allows {} chunks of about 1.5 MiB for a file", most));
}

std::vector<chunk> file_contents::read(const struct stat& status, const file_source& file, new_chunks handling) {
  check_chunk_count(static_cast<std::size_t>(file.size) / chunker::chunk_bytes_max);
  const auto earlier = find(status).value_or(node());
  node current{.status = status};
  repository_.file_chunker().split(file, earlier.content, [&](const chunk& next, std::string_view data) {
    check_chunk_count(current.content.size());
    const bool is_repeated = !current.content.empty() && current.content.back() == next;
    current.content.push_back(next);
    if (is_repeated || repository_.find(blob_type::data, next.id)) return;
    if (handling == new_chunks::upload || !staging_.add(next.id, data)) repository_.add(data_blob(next.id, data));
  });
  remember(current);
  return std::move(current.content);
}

std::int64_t file_contents::measure(const file_source& file) {
  check_chunk_count(static_cast<std::size_t>(file.size) / chunker::chunk_bytes_max);
  std::int64_t bytes = 0;
  repository_.file_chunker().split(file, {}, [&](const chunk& next, std::string_view data) {
    if (repository_.find(blob_type::data, next.id) || measured_.find(bytes_of(next.id))) return;
    measured_.put(bytes_of(next.id), {});
    bytes += static_cast<std::int64_t>(compress(data).size() + key::overhead);
  });
  return bytes;
}

void file_contents::upload_staged(std::span<const chunk> content) {
  for (const auto& each : content)
    if (staging_.contains(each.id) && !repository_.find(blob_type::data, each.id))
      repository_.add(data_blob(each.id, staging_.read(each.id)));
}

} // namespace troupe::storage::restic
