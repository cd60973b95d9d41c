#pragma once
#include "policies/text/base64.hpp"
#include "storage/restic/snapshot_draft.hpp"
#include "tests/storage/engine/scratch.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <openssl/evp.h>
#include <random>

namespace troupe::storage::restic::fixture {

inline constexpr std::uint64_t polynomial = 0x2bd6c28f94fa5b;
inline constexpr const char* password = "secret";

inline std::string random_bytes(std::size_t size, unsigned seed) {
  std::mt19937_64 random(seed);
  std::string bytes(size, '\0');
  for (std::size_t at = 0; at < size; at += sizeof(std::uint64_t)) {
    const auto number = random();
    std::memcpy(bytes.data() + at, &number, std::min(sizeof number, size - at));
  }
  return bytes;
}

inline key master_key() { return key(random_bytes(64, 1)); }

inline blob blob_of(blob_type type, std::string_view data) { return {type, id_of(data), data.size(), compress(data)}; }

/// `data` must outlive the result.
inline file_source source_of(std::string_view data) {
  return {std::ssize(data), [data](auto offset, auto size) { return std::string(data.substr(offset, size)); },
          [](auto) { return 0; }};
}

/// A new repository whose key is cheap to derive.
class memory_backend : public backend {
public:
  explicit memory_backend(int version = 2) {
    const auto salt = random_bytes(64, 2), material = random_bytes(64, 1);
    std::string derived(64, '\0');
    EVP_PBE_scrypt(password, std::strlen(password), reinterpret_cast<const unsigned char*>(salt.data()), salt.size(),
                   16, 8, 1, 0, reinterpret_cast<unsigned char*>(derived.data()), derived.size());
    const auto master =
        fmt::format(R"({{"encrypt":"{}","mac":{{"k":"{}","r":"{}"}}}})", text::encode_base64(material.substr(0, 32)),
                    text::encode_base64(material.substr(32, 16)), text::encode_base64(material.substr(48)));
    const auto file = fmt::format(R"({{"kdf":"scrypt","N":16,"r":8,"p":1,"salt":"{}","data":"{}"}})",
                                  text::encode_base64(salt), text::encode_base64(key(derived).encrypt(master)));
    files["keys/" + to_hex(id_of(file))] = file;
    files["config"] = master_key().encrypt(fmt::format(R"({{"version":{},"id":"{}","chunker_polynomial":"{:x}"}})",
                                                       version, to_hex(id_of("")), polynomial));
  }

  std::vector<std::string> list(const std::string& type) override {
    std::vector<std::string> names;
    for (const auto& each : files)
      if (each.first.starts_with(type + "/")) names.push_back(each.first.substr(type.size() + 1));
    return names;
  }
  std::optional<std::string> read(const std::string& path) override {
    downloads.push_back(path);
    const auto found = files.find(path);
    return found == files.end() ? std::nullopt : std::optional(found->second);
  }
  void write(const std::string& path, std::string content) override {
    uploads.push_back(path.substr(0, path.find('/')));
    uploaded_bytes += content.size();
    files[path] = std::move(content);
  }
  void flush() override {}

  std::map<std::string, std::string> files;
  std::vector<std::string> downloads, uploads; ///< Paths, and types
  std::size_t uploaded_bytes = 0;
};

/// The objects of one backup.
struct backup_run {
  backup_run(backend& files, const std::filesystem::path& directory, std::size_t memory_bytes = 8 << 20)
      : table(directory / "table", memory_bytes, [](auto) { return true; }),
        staging(directory / "chunks", memory_bytes, [this](auto) { return has_room; }),
        destination(files, table.section("b"), {password, directory / "cache", [](auto) { return true; }}),
        contents(destination, staging, table.section("c"), memory_bytes) {}

  bool has_room = true;
  scratch_table table;
  staging_area staging;
  repository destination;
  file_contents contents;
};

inline node file_node(std::string name, ino_t inode, std::size_t size) {
  node file{std::move(name)};
  file.status.st_mode = S_IFREG | 0644;
  file.status.st_ino = inode;
  file.status.st_size = static_cast<off_t>(size);
  file.status.st_mtim = {1'000, 1};
  file.status.st_ctim = {2'000, 2};
  return file;
}

} // namespace troupe::storage::restic::fixture
