#include "actors/diagnostics/chaos/fault_process.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/process/companion.hpp"
#include "policies/text/strings.hpp"
#include <cstdlib>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <unistd.h>

namespace troupe::actors::chaos {

namespace {

constexpr std::chrono::seconds helper_timeout{10};

std::string record_prefix(const std::string& instance) { return fmt::format("troupe-fault-{}-", instance); }

text::command_line helper_command(const std::vector<std::string>& command, const api::json::object& record) {
  return text::command_line::trusted(command).add({"disturb", api::json::serialize(record)});
}

} // namespace

error_or<means::end_function> start_fault_process(const std::string& instance, const std::vector<std::string>& command,
                                                  const policies::chaos::app::order& fault) {
  auto path = fmt::format("/run/{}XXXXXX", record_prefix(instance));
  const auto lock = std::make_shared<net::process::fd>(::mkostemp(path.data(), O_CLOEXEC));
  if (!*lock || ::flock(lock->number(), LOCK_EX) != 0)
    return runtime::files::failure("cannot record the fault in /run");
  auto record = document_of(fault);
  record["tag"] = path.substr(path.rfind('-') + 1);
  if (const auto written = runtime::files::put(path, api::json::serialize(record)); !written)
    return failure("cannot record the fault", written.error());
  auto started = net::process::companion::start(helper_command(command, record));
  if (!started) return tl::unexpected(started.error());
  std::shared_ptr<net::process::companion> helper = std::move(*started);
  if (const auto reply = helper->read_line_or_kill(helper_timeout); reply != "ok") {
    if (reply.empty()) return failure("the fault injection process exited");
    ::unlink(path.c_str()); // The helper has changed nothing.
    return tl::unexpected(reply);
  }
  return means::end_function([helper, lock, path]() mutable {
    helper->close_input();
    const auto hits = text::parse_integer<std::int64_t>(helper->read_line_or_kill(helper_timeout));
    helper.reset();
    if (hits) ::unlink(path.c_str());
    ::flock(lock->number(), LOCK_UN);
    return hits;
  });
}

error_or<> undo_abandoned_faults(const std::string& instance, const std::vector<std::string>& command) {
  error_or<> result;
  const auto prefix = record_prefix(instance);
  for (const auto& name : runtime::files::names("/run")) {
    if (!name.starts_with(prefix)) continue;
    const auto path = "/run/" + name;
    const net::process::fd lock(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (lock && ::flock(lock.number(), LOCK_EX | LOCK_NB) != 0) continue;
    const auto content = runtime::files::read(path);
    if (!lock || !content) {
      result = runtime::files::failure("cannot read " + path);
      continue;
    }
    // No helper is started for an incomplete record.
    if (auto record = api::parse_or_empty(*content); !record.empty()) {
      record["undo"] = true;
      const auto done = net::process::run({.argv = helper_command(command, record), .limit = helper_timeout});
      if (!done.ok()) {
        result = failure(fmt::format("cannot undo the fault in {} (exit code {}): {}", path, done.code,
                                     text::trim(done.out + done.err)));
        continue;
      }
    }
    ::unlink(path.c_str());
  }
  return result;
}

} // namespace troupe::actors::chaos
