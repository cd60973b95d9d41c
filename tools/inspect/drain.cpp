#include "net/http/target.hpp"
#include "tools/inspect/harvest.hpp"
#include "tools/inspect/output.hpp"
#include "tools/inspect/reach.hpp"
#include "tools/inspect/settings.hpp"
#include "tools/troupe/run.hpp"
#include <cerrno>
#include <chrono>
#include <cstring>
#include <fcntl.h>
#include <fmt/format.h>
#include <memory>
#include <thread>
#include <unistd.h>

namespace troupe::tools::inspect {

namespace {

namespace json = api::json;
constexpr std::chrono::milliseconds taken_every{20}; ///< a node keeps two thousand messages between

struct file_closer {
  void operator()(std::FILE* f) const { std::fclose(f); }
};
using file = std::unique_ptr<std::FILE, file_closer>;

/// A new file, for its owner alone: keys of objects may say much.
file make(const std::string& name) {
  auto fd = ::open(name.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  return file(fd < 0 ? nullptr : ::fdopen(fd, "w"));
}

} // namespace

int drain_actor(const inspect_settings& s) {
  auto cluster = open_inspector(s);
  if (!cluster) return complain(cluster.error());
  auto path = path_of(**cluster, s, "/drain");
  if (!path) return complain(in_words(path.error(), s));
  auto out = make(s.out);
  if (!out) return complain(fmt::format("cannot create {}: {}", s.out, std::strerror(errno)));
  std::uint64_t lines = 0;
  while (true) {
    auto told = (*cluster)->post(*path, "{}");
    if (!told) return complain(fmt::format("{} ({} messages are in {})", told.error().message, lines, s.out));
    for (auto& m : harvest_of({{"nodes", json::array{*told}}}, std::chrono::system_clock::now()).messages) {
      fmt::print(out.get(), "{}\n", json::serialize(m));
      ++lines;
    }
    bool over = api::bool_at(*told, {"over"}), full = lines >= s.messages_max;
    if (std::fflush(out.get()) != 0) {
      auto why = std::strerror(errno);
      (void)(*cluster)->post(*path + "&end=true", "{}");
      return complain(fmt::format("cannot write {}: {}; the actor processes the remaining messages", s.out, why));
    }
    if (over || full) {
      if (!over) (void)(*cluster)->post(*path + "&end=true", "{}");
      json::object row{{"node", api::string_at(*told, {"name"})}, {"messages", lines}, {"file", s.out}, {"over", over}};
      if (s.where.format == "table")
        fmt::print("{} messages are in {}; {}. The actor is unaware of the removed messages: restart it if it has a "
                   "supervisor.\n",
                   lines, s.out, over ? "the mailbox is now empty" : "the actor processes the rest");
      else print_document(row, s.where.format);
      return 0;
    }
    std::this_thread::sleep_for(taken_every);
  }
}

} // namespace troupe::tools::inspect
