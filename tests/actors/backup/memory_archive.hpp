#pragma once
#include "actors/backup/interface/archive.hpp"
#include <map>

namespace troupe::actors::backup {

/// A directory or bucket in memory.
struct memory_files {
  /// The names of the cluster backups, and of other files beside them.
  [[nodiscard]] std::vector<std::string> names() const {
    std::vector<std::string> out;
    for (const auto& file : files)
      if (file.first.find('/') == std::string::npos) out.push_back(file.first);
    return out;
  }

  std::map<std::string, std::string> files;
  error_or<> status; ///< The result of writing a cluster backup
  /// Can throw before a file changes. A deletion has the size 0.
  std::function<void(const std::string& name, std::size_t bytes)> before_change = [](const auto&, auto) {};
};

inline storage::backup::reader::source memory_source(std::string_view bytes) {
  return [bytes](char* to, std::size_t max) mutable {
    const auto count = bytes.copy(to, max);
    bytes.remove_prefix(count);
    return error_or<std::size_t>(count);
  };
}

template <class Archive> struct memory_objects : Archive {
  explicit memory_objects(memory_files& to) : content(to) {}

  [[nodiscard]] std::string location() const override { return "memory/"; }
  std::map<std::string, std::uint64_t> list(const std::string& prefix) override {
    std::map<std::string, std::uint64_t> sizes;
    for (auto it = content.files.lower_bound(prefix); it != content.files.end() && it->first.starts_with(prefix); ++it)
      sizes.emplace_hint(sizes.end(), it->first, it->second.size());
    return sizes;
  }
  std::map<std::string, std::uint64_t> list_top_level(const std::string&) override {
    std::map<std::string, std::uint64_t> sizes;
    for (const auto& name : content.names())
      sizes[name] = content.files[name].size();
    return sizes;
  }
  std::optional<std::string> read(const std::string& name, std::uint64_t offset, std::uint64_t length) override {
    const auto found = content.files.find(name);
    if (found == content.files.end()) return std::nullopt;
    return found->second.substr(offset, length == 0 ? std::string::npos : length);
  }
  void write(const std::string& name, std::string_view bytes) override {
    content.before_change(name, bytes.size());
    content.files[name] = bytes;
  }
  void remove(const std::string& name) override {
    content.before_change(name, 0);
    content.files.erase(name);
  }
  error_or<> stream(const std::string& name, const archive::consumer& consume) override {
    return consume(memory_source(content.files.at(name)));
  }

  memory_files& content;
};

/// Verifies new backups as the real directory does.
struct memory_archive final : memory_files, memory_objects<local_archive> {
  struct memory_draft final : draft {
    memory_draft(memory_archive& to, std::string file) : place(to), name(std::move(file)) {}
    error_or<> write(std::string_view piece) override {
      bytes += piece;
      return place.status;
    }
    error_or<> commit() override {
      if (const auto verified = storage::backup::verify(memory_source(bytes)); !verified)
        return tl::unexpected(verified.error().text());
      place.write(name, bytes);
      return {};
    }
    memory_archive& place;
    std::string name, bytes;
  };

  memory_archive() : memory_objects(static_cast<memory_files&>(*this)) {}
  error_or<std::unique_ptr<draft>> create(const std::string& name) override {
    return std::make_unique<memory_draft>(*this, name);
  }
  error_or<storage::backup::reader::source> open(const std::string& name) override {
    return memory_source(files.at(name));
  }
};

struct memory_bucket final : memory_objects<remote_archive> {
  using memory_objects::memory_objects;
  error_or<> copy(local_archive& from, const std::string& file, const std::string& name) override {
    return content.status.map([&] { write(name, from.read(file, 0, 0).value()); });
  }
};

} // namespace troupe::actors::backup
