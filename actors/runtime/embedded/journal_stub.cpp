#include "actors/runtime/embedded/journal_stub.hpp"
#include "actors/runtime/embedded/sealed_binary.hpp"
#include <atomic>
#include <cstdint>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::runtime {

namespace {

constexpr unsigned char journal_stub_bytes[] = {
#include TROUPE_JOURNAL_STUB
};

/// With these variables, glibc's loader lists the libraries and reports missing symbols instead of running the binary.
bool links_with_journal_stub(const std::string& conmon, int stub) {
  const auto path = fmt::format("/proc/{}/fd/{}", ::getpid(), stub);
  const auto listing =
      net::process::run({.argv = {conmon, "--version"},
                         .env = {"LD_PRELOAD=" + path, "LD_TRACE_LOADED_OBJECTS=1", "LD_BIND_NOW=1", "LD_WARN=1"}});
  const auto lists = [&listing](std::string_view word) { return listing.out.find(word) != std::string::npos; };
  // GLib distinguishes conmon from a wrapper script.
  const bool links = listing.ok() && listing.err.empty() && lists(path) && lists("libglib") && !lists("not found");
  if (!links) spdlog::info("runtime: journal_stub_unused program={} error={:?}", conmon, listing.err);
  return links;
}

/// A package upgrade can replace conmon while the node runs, so a result is valid for one change time.
bool accepts_journal_stub(const std::string& conmon, int stub) {
  static std::atomic<std::int64_t> accepted{-1}, rejected{-1};
  struct stat file{};
  if (::stat(conmon.c_str(), &file) != 0) return false;
  const std::int64_t changed_ns = (file.st_ctim.tv_sec * std::int64_t{1'000'000'000}) + file.st_ctim.tv_nsec;
  if (accepted != changed_ns && rejected != changed_ns)
    (links_with_journal_stub(conmon, stub) ? accepted : rejected) = changed_ns;
  return accepted == changed_ns;
}

} // namespace

void preload_journal_stub(net::process::launch& conmon) {
  constexpr int journal_stub_target = 4;
  static const int stub = sealed_binary(
      "troupe-journal-stub", {reinterpret_cast<const char*>(journal_stub_bytes), sizeof journal_stub_bytes});
  if (!accepts_journal_stub(net::process::find_program(conmon.argv.program()), stub)) return;
  conmon.env.push_back(fmt::format("LD_PRELOAD=/proc/self/fd/{}", journal_stub_target));
  conmon.files.push_back({stub, journal_stub_target});
}

} // namespace troupe::actors::runtime
