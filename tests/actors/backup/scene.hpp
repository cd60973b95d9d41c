#pragma once
#include "actors/cluster/backup/backup.hpp"
#include "policies/text/error.hpp"
#include "storage/backup/reader.hpp"
#include "tests/actors/store/shards/scene.hpp"
#include <cstring>

namespace troupe::actors::backup {

/// A client that takes what it is given when it is told to.
struct client final : outlet {
  void refuse(const api::status& why) override { refused = why; }
  void begin(std::function<void()> closed, std::function<void()> drained) override {
    begun = true;
    on_closed = std::move(closed);
    on_drained = std::move(drained);
  }
  bool write(std::string piece) override {
    bytes += piece;
    waiting += piece.size();
    return !gone;
  }
  [[nodiscard]] std::size_t pending() const override { return waiting; }
  void finish() override { finished = true; }
  void drain() {
    waiting = 0;
    on_drained();
  }

  api::status refused{.code = 0};
  std::function<void()> on_closed, on_drained;
  std::string bytes;
  std::size_t waiting = 0;
  bool begun = false, finished = false, gone = false;
};

/// A store with its shards.
struct scene : shards::sharded<actor_fixture> {
  void TestBody() override {}
  void start() {
    start_shards();
    start_store();
  }
  static storage::backup::reader::source from(const std::string& bytes) {
    return [&bytes, at = std::size_t(0)](char* to, std::size_t max) mutable {
      auto n = std::min(max, bytes.size() - at);
      std::memcpy(to, bytes.data() + at, n);
      at += n;
      return error_or<std::size_t>(n);
    };
  }
  /// "shard:keys ", or why it is no backup.
  static std::string content(const std::string& bytes) {
    auto found = storage::backup::verify(from(bytes));
    if (!found) return found.error().text();
    std::string out;
    for (auto& s : found->shards) out += std::to_string(s.which.id) + ":" + std::to_string(s.keys) + " ";
    return out;
  }
};

} // namespace troupe::actors::backup
