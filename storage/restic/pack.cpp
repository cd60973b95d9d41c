#include "storage/restic/pack.hpp"
#include <fmt/format.h>
#include <utility>

namespace troupe::storage::restic {

namespace {

constexpr std::size_t pack_bytes_target = std::size_t{8} << 20;
/// This bounds a pack's element of the index to about 1.5 MiB.
constexpr std::size_t pack_blobs_max = 10'000;

void put_little_endian(std::string& out, std::size_t number) {
  for (int shift = 0; shift < 32; shift += 8)
    out += static_cast<char>(number >> shift);
}

} // namespace

void pack_builder::add(const key& secret, const blob& content) {
  std::string plaintext;
  if (!allows_compression_) decompress(content.compressed, [&](std::string_view piece) { plaintext += piece; });
  const auto message = secret.encrypt(allows_compression_ ? content.compressed : plaintext);
  entries_.push_back({content.id, content_.size(), message.size(), allows_compression_ ? content.size : 0});
  content_ += message;
}

bool pack_builder::is_full() const { return content_.size() >= pack_bytes_target || entries_.size() >= pack_blobs_max; }

finished_pack pack_builder::finish(const key& secret) {
  constexpr int compressed_flag = 2;
  std::string header, blobs;
  for (const auto& each : std::exchange(entries_, {})) {
    header += static_cast<char>(static_cast<int>(type_) | (allows_compression_ ? compressed_flag : 0));
    put_little_endian(header, each.stored_size);
    if (allows_compression_) put_little_endian(header, each.plaintext_size);
    header += bytes_of(each.id);
    blobs += fmt::format(R"({}{{"id":"{}","type":"{}","offset":{},"length":{})", blobs.empty() ? "" : ",",
                         to_hex(each.id), type_ == blob_type::tree ? "tree" : "data", each.offset, each.stored_size);
    blobs += allows_compression_ ? fmt::format(R"(,"uncompressed_length":{}}})", each.plaintext_size) : "}";
  }
  finished_pack pack{std::exchange(content_, {})};
  pack.content += secret.encrypt(header);
  put_little_endian(pack.content, header.size() + key::overhead);
  pack.id = id_of(pack.content);
  pack.index_json = fmt::format(R"({{"id":"{}","blobs":[{}]}})", to_hex(pack.id), blobs);
  return pack;
}

} // namespace troupe::storage::restic
