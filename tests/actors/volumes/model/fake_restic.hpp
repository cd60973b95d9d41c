#pragma once
#include "actors/volumes/node_session.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::actors::backup {

/// The content of a volume. Each character stands for a chunk, which backups share.
using chunks = std::string;

/// Behaves as restic does where that matters for safety: it trusts its index, `check` reads no data, `rebuild-index`
/// reads only the headers, `prune` stops if data is missing, and only a restore reads ranges. Its requests pass through
/// the production proxy.
class fake_restic {
public:
  using failure = unreadable_backup;
  static constexpr std::size_t pack_bytes = 1000;

  /// Metadata files by ID
  using file_cache = std::map<std::string, std::string>;

  fake_restic(object_store& store, volume_job_kind kind, const job_volume& volume, std::uint64_t& nonce,
              file_cache* cache = nullptr)
      : store_(store), job_{kind, {volume}}, nonce_(nonce), cache_(cache) {
    const auto& password = volume.password;
    if (volume.creates_repository) {
      save("keys", "");
      send("POST", "config", password);
    }
    if (send("GET", "config") != password) throw failure("wrong password or no key found");
  }

  std::string backup(const chunks& content) {
    if (job_.volumes[0].repairs_index) rebuild_index();
    auto known = load_index();
    pack_index added;
    for (const char each : content)
      if (!known.contains(each)) known[each] = added[each] = save("data", std::string(1, each), pack_bytes);
    if (!added.empty()) save_index(added);
    return save("snapshots", content);
  }

  void check() {
    const auto index = load_index();
    auto packs = list("data");
    for (const auto& each : index)
      if (packs[each.second] != pack_bytes) throw failure("a pack does not exist, or has an unexpected size");
    used_packs(index);
  }

  void prune() {
    check();
    const auto used = used_packs(load_index());
    replace_index(used);
    for (const auto& pack : list("data"))
      if (std::ranges::count(used, pack.first, &pack_index::value_type::second) == 0)
        send("DELETE", "data/" + pack.first);
  }

  chunks restore() {
    auto index = load_index();
    for (const auto& snapshot : list("snapshots")) {
      if (!snapshot.first.starts_with(job_.volumes[0].snapshot)) continue;
      chunks content;
      for (const char each : load("snapshots", snapshot.first))
        content += load_pack(index[each]);
      return content;
    }
    throw failure("no such snapshot");
  }

private:
  using pack_index = std::map<char, std::string>;

  std::string send(const char* method, const std::string& path, std::string_view body = {}) {
    return access_repository(store_, job_, {method, "0/" + path}, body).value_or("");
  }
  std::map<std::string, std::size_t> list(const std::string& type) {
    std::map<std::string, std::size_t> sizes;
    const auto listing = api::json::parse(send("GET", type + "/"));
    for (const auto& each : listing.as_array())
      sizes.emplace(api::string_at(each, {"name"}), api::int_at(each, {"size"}));
    return sizes;
  }
  /// As with encryption, equal content gets a new name each time.
  std::string save(const std::string& type, const std::string& content, std::size_t size = 0) {
    auto body = fmt::format("{}|{}", content, ++nonce_);
    body.resize(std::max(size, body.size()), ' ');
    auto id = text::sha256_hex(body);
    send("POST", type + "/" + id, body);
    return id;
  }
  static std::string decrypt(const std::string& id, const std::string& body) {
    if (text::sha256_hex(body) != id) throw failure("the file " + id + " is missing or invalid");
    return body.substr(0, body.find('|'));
  }
  std::string load(const std::string& type, const std::string& id) {
    if (cache_ && cache_->contains(id)) return cache_->at(id);
    auto content = decrypt(id, send("GET", type + "/" + id));
    if (cache_) cache_->emplace(id, content);
    return content;
  }
  std::string load_pack(const std::string& id) {
    if (id.empty()) throw failure("a chunk is not in the index");
    std::string body;
    for (const auto* range : {"bytes=0-1", "bytes=2-999"})
      body += access_repository(store_, job_, {"GET", "0/data/" + id, range}, "").value_or("");
    return decrypt(id, body);
  }

  pack_index load_index() {
    pack_index index;
    for (const auto& file : list("index")) {
      const auto entries = load("index", file.first);
      for (const auto entry : text::split(entries, ' '))
        if (!entry.empty()) index[entry[0]] = entry.substr(1);
    }
    return index;
  }
  void save_index(const pack_index& index) {
    std::string entries;
    for (const auto& [chunk, pack] : index)
      entries += fmt::format("{}{} ", chunk, pack);
    save("index", entries);
  }
  void replace_index(const pack_index& index) {
    const auto former = list("index");
    save_index(index);
    for (const auto& file : former)
      send("DELETE", "index/" + file.first);
  }
  void rebuild_index() {
    pack_index index;
    for (const auto& [pack, size] : list("data"))
      if (size == pack_bytes) index[send("GET", "data/" + pack).at(0)] = pack;
    replace_index(index);
  }
  pack_index used_packs(const pack_index& index) {
    pack_index used;
    for (const auto& snapshot : list("snapshots"))
      for (const char each : load("snapshots", snapshot.first)) {
        if (!index.contains(each)) throw failure("a chunk is not in the index");
        used[each] = index.at(each);
      }
    return used;
  }

  object_store& store_;
  volume_job job_;
  std::uint64_t& nonce_;
  file_cache* cache_;
};

/// A node that runs jobs at once.
struct fake_node final : repository_jobs {
  explicit fake_node(object_store& to) : store(&to) {}

  /// Returns nothing if restic fails.
  std::optional<chunks> restore(const job_volume& volume) try {
    if (fails_restores) return std::nullopt;
    return fake_restic(*store, volume_job_kind::drill, volume, nonce).restore();
  } catch (const fake_restic::failure&) {
    return std::nullopt;
  }
  std::string check(const job_volume& volume) try {
    fake_restic(*store, volume_job_kind::check, volume, nonce, cache()).check();
    return "";
  } catch (const fake_restic::failure& error) {
    return error.what();
  }
  task<job_results> run(volume_job job) override {
    job_results results;
    for (const auto& volume : job.volumes) {
      if (job.kind == volume_job_kind::check) results.repository_error = check(volume);
      if (job.kind == volume_job_kind::prune) fake_restic(*store, job.kind, volume, nonce, cache()).prune();
      if (job.kind == volume_job_kind::drill) results.repository_error = restore(volume) ? "" : "the drill failed";
      if (job.kind == volume_job_kind::restore) {
        restored = restore(volume);
        if (!restored) throw fake_restic::failure("the restore failed");
      }
      if (job.kind != volume_job_kind::backup) continue;
      const auto& content = directories.at(volume.target.handle);
      const auto id = fake_restic(*store, job.kind, volume, nonce, cache()).backup(content);
      on_snapshot(id.substr(0, 8), content);
      results.snapshots.push_back({.id = id, .caveat = caveat});
    }
    co_return results;
  }
  task<> keep_alive(std::string) override { co_return; }

  fake_restic::file_cache* cache() { return has_cache ? &cached_files : nullptr; }

  object_store* store;
  bool has_cache = false, fails_restores = false;
  fake_restic::file_cache cached_files;
  std::string caveat;                        ///< Of each backup
  std::optional<chunks> restored;            ///< By the last restore job
  std::map<std::string, chunks> directories; ///< By handle
  std::uint64_t nonce = 0;
  std::function<void(const std::string& id, const chunks& content)> on_snapshot;
};

} // namespace troupe::actors::backup
