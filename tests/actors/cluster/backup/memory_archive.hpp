#pragma once
#include "actors/cluster/backup/archive.hpp"
#include <map>

namespace troupe::actors::backup {

/// Keeps backups in memory, and verifies them as the real archives do.
struct memory_archive final : local_archive {
  struct memory_draft final : draft {
    memory_draft(memory_archive& to, std::string file) : archive(to), name(std::move(file)) {}
    outcome<void> write(std::string_view piece) override {
      bytes += piece;
      return archive.status;
    }
    outcome<void> commit() override {
      if (const auto verified = storage::backup::verify(source_of(bytes)); !verified)
        return tl::unexpected(verified.error().text());
      archive.files[name] = bytes;
      return {};
    }
    memory_archive& archive;
    std::string name, bytes;
  };

  static storage::backup::reader::source source_of(std::string_view bytes) {
    return [bytes](char* to, std::size_t max) mutable {
      const auto count = bytes.copy(to, max);
      bytes.remove_prefix(count);
      return outcome<std::size_t>(count);
    };
  }

  outcome<std::vector<std::string>> list(const std::string&) override {
    std::vector<std::string> out;
    out.reserve(files.size());
    for (const auto& [name, bytes] : files)
      out.push_back(name);
    return out;
  }
  outcome<void> remove(const std::string& name) override {
    files.erase(name);
    return {};
  }
  outcome<std::unique_ptr<draft>> create(const std::string& name) override {
    return std::make_unique<memory_draft>(*this, name);
  }
  outcome<storage::backup::reader::source> read(const std::string& name) override { return source_of(files.at(name)); }

  std::map<std::string, std::string> files;
  outcome<void> status; ///< The result of each write
};

} // namespace troupe::actors::backup
