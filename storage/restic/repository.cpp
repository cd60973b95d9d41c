#include "storage/restic/repository.hpp"
#include "policies/text/varint.hpp"
#include "storage/restic/node.hpp"
#include <charconv>
#include <fmt/format.h>

namespace troupe::storage::restic {

namespace {

constexpr std::size_t index_json_bytes_target = std::size_t{4} << 20;
/// restic puts at most 50,000 small files into a pack. If a larger element is skipped, its blobs are uploaded again.
constexpr std::size_t index_element_bytes_max = std::size_t{16} << 20;
constexpr std::size_t snapshot_bytes_max = std::size_t{64} << 10;
/// The first byte of a compressed index or snapshot.
constexpr char compressed_document = 2;

key unlock_repository(backend& files, std::string_view password) {
  for (const auto& name : files.list("keys")) {
    const auto content = files.read("keys/" + name);
    if (!content || to_hex(id_of(*content)) != name) continue;
    if (auto secret = key::unlock(*content, password)) return std::move(*secret);
  }
  throw damaged_repository("the repository has no key for this password");
}

/// A record starts with the size of the plaintext. For a tree, the place in its pack follows.
std::string index_record_of(const api::json::value& entry, blob_type type, const blob_id& pack) {
  const auto number = [&](std::string_view name) { return static_cast<std::uint64_t>(api::int_at(entry, {name})); };
  const bool is_compressed = number("uncompressed_length") > 0;
  std::string record;
  text::put_varint(record, is_compressed ? number("uncompressed_length") : number("length") - key::overhead);
  if (type == blob_type::data) return record;
  put_sized(record, bytes_of(pack));
  text::put_varint(record, number("offset"));
  text::put_varint(record, number("length"));
  text::put_varint(record, is_compressed ? 1 : 0);
  return record;
}

} // namespace

repository::settings repository::read_settings(backend& files, std::string_view password) {
  auto secret = unlock_repository(files, password);
  const auto plaintext = secret.decrypt(files.read("config").value_or(""));
  if (!plaintext) throw damaged_repository("the repository's config is missing or corrupt");
  const auto config = api::parse_or_empty(*plaintext);
  const auto version = api::int_at(config, {"version"});
  if (version != 1 && version != 2)
    throw std::runtime_error(fmt::format("the repository has version {} of restic's format; upgrade Troupe", version));
  const auto digits = api::string_at(config, {"chunker_polynomial"});
  std::uint64_t polynomial = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), polynomial, 16);
  // The ID becomes a directory of the cache, so it must not be just any text.
  return {std::move(secret), version == 2, to_hex(id_from_hex(api::string_at(config, {"id"}))), polynomial};
}

repository::repository(backend& files, scratch_table blobs, const repository_options& options)
    : files_(files), settings_(read_settings(files, options.password)), chunker_(settings_.polynomial),
      cache_(files, options.cache_directory / settings_.id, options.has_room), blobs_(std::move(blobs)),
      data_(blobs_.section("d")), trees_(blobs_.section("t")),
      data_pack_(blob_type::data, settings_.allows_compression),
      tree_pack_(blob_type::tree, settings_.allows_compression) {
  load_index();
}

void repository::read_document(const std::string& type, const std::string& name, const piece_visitor& visit) {
  const auto plaintext = settings_.secret.decrypt(cache_.read(type, id_from_hex(name)));
  if (!plaintext) throw damaged_repository(fmt::format("the file {}/{} belongs to another repository", type, name));
  if (plaintext->starts_with(compressed_document))
    decompress(std::string_view(*plaintext).substr(1), visit);
  else
    visit(*plaintext);
}

blob_id repository::write_document(const std::string& type, std::string_view json) {
  auto content =
      settings_.secret.encrypt(settings_.allows_compression ? compressed_document + compress(json) : std::string(json));
  const auto id = id_of(content);
  files_.write(fmt::format("{}/{}", type, to_hex(id)), std::move(content));
  return id;
}

void repository::load_index() {
  const auto load_pack = [this](const api::json::object& pack) {
    const auto pack_id = id_from_hex(api::string_at(pack, {"id"}));
    for (const auto& each : api::list_at(pack, {"blobs"})) {
      const auto type = api::string_at(each, {"type"}) == "tree" ? blob_type::tree : blob_type::data;
      table_of(type).put(bytes_of(id_from_hex(api::string_at(each, {"id"}))), index_record_of(each, type, pack_id));
    }
  };
  for (const auto& name : files_.list("index")) {
    json_list_reader reader(index_element_bytes_max, load_pack);
    read_document("index", name, [&](std::string_view piece) { reader.add(piece); });
    reader.finish();
  }
}

std::optional<std::size_t> repository::find(blob_type type, const blob_id& id) const {
  const auto record = table_of(type).find(bytes_of(id));
  if (!record) return std::nullopt;
  return record_reader(*record).number();
}

void repository::add(const blob& content) {
  if (find(content.type, content.id)) return;
  auto& builder = content.type == blob_type::tree ? tree_pack_ : data_pack_;
  // A very large tree gets its own pack, which then still fits into one request.
  if (content.compressed.size() > 2 * chunker::chunk_bytes_max) upload_pack(builder);
  builder.add(settings_.secret, content);
  std::string record;
  text::put_varint(record, content.size);
  table_of(content.type).put(bytes_of(content.id), record);
  added_bytes_ += static_cast<std::int64_t>(content.size);
  if (builder.is_full()) upload_pack(builder);
}

void repository::upload_pack(pack_builder& builder) {
  if (builder.empty()) return;
  auto pack = builder.finish(settings_.secret);
  files_.write("data/" + to_hex(pack.id), std::move(pack.content));
  unindexed_packs_.append(unindexed_packs_.empty() ? "" : ",").append(pack.index_json);
  if (unindexed_packs_.size() >= index_json_bytes_target) upload_index();
}

void repository::upload_index() {
  if (unindexed_packs_.empty()) return;
  write_document("index", fmt::format("{{\"packs\":[{}]}}\n", std::exchange(unindexed_packs_, {})));
}

void repository::flush() {
  upload_pack(data_pack_);
  upload_pack(tree_pack_);
  upload_index();
  files_.flush();
}

std::optional<blob_id> repository::newest_tree(std::string_view tag) {
  std::optional<blob_id> tree;
  std::pair<std::int64_t, std::int64_t> newest;
  for (const auto& name : files_.list("snapshots")) {
    std::string json;
    read_document("snapshots", name, [&](std::string_view piece) {
      if (json.size() + piece.size() <= snapshot_bytes_max) json += piece;
    });
    const auto snapshot = api::parse_or_empty(json);
    const auto time = parse_timestamp(api::string_at(snapshot, {"time"}));
    const std::pair<std::int64_t, std::int64_t> taken(time.tv_sec, time.tv_nsec);
    if (!api::has_text(snapshot, {"tags"}, tag) || (tree && taken < newest)) continue;
    newest = taken;
    tree = id_from_hex(api::string_at(snapshot, {"tree"}));
  }
  return tree;
}

bool repository::read_tree(const blob_id& id, json_list_reader& reader) {
  const auto record = trees_.find(bytes_of(id));
  if (!record) throw damaged_repository(fmt::format("the tree {} is not in the index", to_hex(id)));
  record_reader fields(*record);
  std::ignore = fields.number();
  const auto pack = id_from_digest(fields.sized());
  const auto offset = fields.number(), size = fields.number();
  const auto message = cache_.read_part(pack, offset, size);
  if (!message) return false;
  auto plaintext = settings_.secret.decrypt(*message);
  // A power failure can damage the cache. Reading the whole file repairs it.
  if (!plaintext) plaintext = settings_.secret.decrypt(cache_.reload_part(pack, offset, size));
  if (!plaintext) throw damaged_repository(fmt::format("the tree {} is corrupt", to_hex(id)));
  if (fields.number() != 0)
    decompress(*plaintext, [&](std::string_view piece) { reader.add(piece); });
  else
    reader.add(*plaintext);
  reader.finish();
  return true;
}

blob_id repository::add_snapshot(const blob_id& tree, const timespec& time, std::string_view tag) {
  flush();
  const api::json::object snapshot{{"time", format_timestamp(time)},
                                   {"tree", to_hex(tree)},
                                   {"paths", api::json::array{"/data"}},
                                   {"hostname", "troupe"},
                                   {"tags", api::json::array{tag}}};
  const auto id = write_document("snapshots", api::json::serialize(snapshot));
  files_.flush();
  return id;
}

} // namespace troupe::storage::restic
