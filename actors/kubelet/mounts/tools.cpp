#include "actors/kubelet/mounts/tools.hpp"
#include <fmt/format.h>
#include <unistd.h>
#include <vector>

namespace troupe::actors::mounts {

namespace {
/// A program that hangs in the kernel does not even die.
constexpr std::chrono::seconds dying_limit{1};
} // namespace

std::string tools::find(const std::string& program) const {
  for (std::string_view rest = path_; !rest.empty();) {
    auto folder = rest.substr(0, rest.find(':'));
    rest.remove_prefix(std::min(rest.size(), folder.size() + 1));
    auto file = fmt::format("{}/{}", folder, program);
    if (folder.starts_with('/') && ::access(file.c_str(), X_OK) == 0) return file;
  }
  return net::process::find_program(program);
}

void tools::run(std::string whose, const policies::volumes::command_line& what, std::chrono::milliseconds limit,
                ended then) {
  job j{std::move(whose), std::nullopt, {}, now_() + limit, false, false, std::move(then)};
  auto words = what;
  words.front() = find(what.front());
  std::vector<std::string> env;
  constexpr std::string_view usual = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
  env.push_back(fmt::format("PATH={}{}{}", path_, path_.empty() ? "" : ":", usual));
  if (words.front().empty()) {
    j.problem = fmt::format("exec: \"{}\": executable file not found in $PATH", what.front());
  } else if (auto started = net::process::background::start(std::move(words), std::move(env))) {
    j.program.emplace(std::move(*started));
  } else {
    j.problem = started.error();
  }
  jobs_.push_back(std::move(j));
}

void tools::stop(const std::string& whose) {
  for (auto& j : jobs_)
    if (j.whose == whose && j.program) {
      j.program->kill();
      if (!j.killed) j.until = now_() + dying_limit;
      j.killed = true;
    }
}

/// True if it is over; its owner is told.
bool tools::settle(job& j) {
  end how{-1, false, j.problem};
  std::string text;
  if (j.program) {
    auto done = j.program->look();
    if (!done && now_() < j.until) return false;
    if (!done && !j.killed) {
      j.program->kill();
      j.killed = j.timed_out = true;
      j.until = now_() + dying_limit;
      return false;
    }
    if (done) text = std::move(done->out);
    how = {done ? done->code : -1, j.timed_out || !done, text};
  }
  j.then(how);
  return true;
}

bool tools::look() {
  // Those who are told may run others.
  std::list<job> now;
  now.swap(jobs_);
  now.remove_if([this](job& j) { return settle(j); });
  jobs_.splice(jobs_.begin(), now);
  return !jobs_.empty();
}

} // namespace troupe::actors::mounts
