#include "actors/runtime/embedded/log_pump.hpp"
#include "actors/runtime/embedded/change_notifier.hpp"
#include <algorithm>
#include <boost/asio/post.hpp>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::actors::runtime {

namespace oci = policies::oci;
using streams::channel;

namespace {
constexpr std::size_t chunk = 64 * 1024;
/// A line longer than this is not a log line of ours: it is dropped in pieces.
constexpr std::size_t line_limit = 1024 * 1024;
} // namespace

log_pump::log_pump(boost::asio::io_context& io, weak_handle<> session, std::shared_ptr<change_notifier> notifier,
                   log_request request)
  : pump(std::move(session)), io_(io), notifier_(std::move(notifier)), request_(std::move(request)),
    formatter_(request_.options) {}

void log_pump::start() {
  if (request_.tail_lines >= 0) skip_to_tail();
  if (stopped_) return;
  if (request_.follow) watch();
  if (!file_ && !next_file() && !request_.follow) {
    auto why = request_.files.empty() ? std::string("no log") : request_.files.back() + ": " + std::strerror(errno);
    return end("failed to try resolving symlinks in path: open " + why);
  }
  advance();
}

/// Opens the next file that exists.
bool log_pump::next_file() {
  while (next_ < request_.files.size()) {
    path_ = request_.files[next_];
    file_.reset(::open(path_.c_str(), O_RDONLY | O_CLOEXEC));
    // The last one may still be to come.
    if (!file_ && request_.follow && next_ + 1 == request_.files.size()) return false;
    ++next_;
    if (file_) return true;
  }
  return false;
}

/// Finds the file and the offset at which the last lines begin.
void log_pump::skip_to_tail() {
  oci::tail_finder tail(request_.tail_lines);
  std::string block;
  for (auto at = request_.files.size(); at-- > 0;) {
    net::process::fd file(::open(request_.files[at].c_str(), O_RDONLY | O_CLOEXEC));
    if (!file) continue;
    path_ = request_.files[at];
    file_ = std::move(file);
    next_ = at + 1;
    for (auto stop = ::lseek(file_.number(), 0, SEEK_END); stop > 0;) {
      const auto begin = std::max<off_t>(0, stop - static_cast<off_t>(line_limit));
      block.resize(static_cast<std::size_t>(stop - begin));
      const auto got = ::pread(file_.number(), block.data(), block.size(), begin);
      if (got < 0) return end("failed to read log file " + path_ + ": " + std::strerror(errno));
      block.resize(static_cast<std::size_t>(got));
      // The line that is cut belongs to the next block, unless it fills this one.
      const auto newline = block.find('\n');
      const auto cut = begin > 0 && newline != std::string::npos && newline + 1 < block.size() ? newline + 1 : 0;
      stop = begin + static_cast<off_t>(cut);
      if (const auto offset = tail.search(std::string_view(block).substr(cut))) {
        ::lseek(file_.number(), stop + static_cast<off_t>(*offset), SEEK_SET);
        return;
      }
    }
    ::lseek(file_.number(), 0, SEEK_SET);
  }
}

void log_pump::watch() {
  auto again = [weak = weak_from_this()] {
    if (auto me = weak.lock()) me->advance();
  };
  auto directory = request_.files.empty() ? std::string() : request_.files.back();
  directory.erase(std::min(directory.size(), directory.rfind('/')));
  for (auto& path : {directory, request_.exits})
    if (!path.empty() && tickets_.emplace_back(notifier_->subscribe(path, again)) == 0 && errno != ENOENT)
      return end(std::string("failed to watch the log: ") + std::strerror(errno));
}

bool log_pump::read_chunk() {
  auto before = rest_.size();
  rest_.resize(before + chunk);
  auto got = ::read(file_.number(), rest_.data() + before, chunk);
  if (got < 0) end("failed to read log file " + path_ + ": " + std::strerror(errno));
  rest_.resize(before + static_cast<std::size_t>(std::max<ssize_t>(got, 0)));
  std::size_t at = 0;
  while (true) {
    auto newline = rest_.find('\n', at);
    if (newline == std::string::npos) break;
    if (!formatter_.append(std::string_view(rest_).substr(at, newline - at), ready_)) break;
    at = newline + 1;
  }
  rest_.erase(0, at);
  if (rest_.size() > line_limit) rest_.clear();
  return got > 0;
}

bool log_pump::rotated() const {
  struct stat open {}, named {};
  return ::fstat(file_.number(), &open) == 0 && ::stat(path_.c_str(), &named) == 0 && open.st_ino != named.st_ino;
}

void log_pump::send() {
  std::size_t at = 0;
  while (at < ready_.size() && credit_ > 0) {
    auto n = std::min({ready_.size() - at, streams::chunk_limit, static_cast<std::size_t>(credit_)});
    say(channel::out, ready_.substr(at, n));
    credit_ -= static_cast<std::int64_t>(n);
    at += n;
  }
  ready_.erase(0, at);
}

void log_pump::advance() {
  while (!stopped_) {
    send();
    if (!ready_.empty()) return; // Goes on when there is credit.
    if (formatter_.full()) return end({});
    // Asked before the read: what was written before the end is then still read.
    bool growing = request_.follow && request_.running();
    bool changed = file_ && rotated();
    if (file_ && read_chunk()) {
      // Others share this thread.
      if (!scheduled_) {
        scheduled_ = true;
        boost::asio::post(io_, [me = shared_from_this()] {
          me->scheduled_ = false;
          me->advance();
        });
      }
      return;
    }
    if (!ready_.empty()) continue;
    if (file_ && changed && request_.follow && next_ == request_.files.size()) {
      --next_;
      file_.reset();
      rest_.clear();
    }
    if (next_file()) continue;
    if (!growing) return end({});
    return; // The notifier calls again.
  }
}

void log_pump::grant(std::uint32_t bytes) {
  credit_ = std::min<std::int64_t>(credit_ + bytes, streams::initial_credit);
  if (!stopped_) advance();
}

void log_pump::end(std::string error) {
  if (stopped_) return;
  tell({pump_event::kind::closed, channel::out, {}, 0});
  finish(std::move(error));
  stop();
}

void log_pump::stop() {
  stopped_ = true;
  for (auto t : tickets_) notifier_->unsubscribe(t);
  tickets_.clear();
}

} // namespace troupe::actors::runtime
