#include "net/registry/blob.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::net::registry {

using kind = failure::kind;

blob_reader::blob_reader(repository& from, std::string digest, std::uint64_t size, persistence how)
    : from_(from), digest_(std::move(digest)), size_(size), how_(how) {}

blob_reader::~blob_reader() {
  if (reply_) from_.give_back(std::move(*reply_));
}

answer<void> blob_reader::connect() {
  auto got = from_.open_blob(digest_, at_);
  if (!got) return tl::unexpected(got.error());
  auto range = got->head.fields.find("content-range");
  if (got->head.status == 206 && !range.starts_with(fmt::format("bytes {}-", at_)))
    return tl::unexpected(
        failure{kind::other, fmt::format("{} returned an unexpected Content-Range: {}", got->url, range)});
  skip_ = got->head.status == 206 ? 0 : at_;
  reply_ = std::move(*got);
  return {};
}

/// False if nobody waits for the blob any more.
bool blob_reader::pause() {
  return from_.limits().sleep(policies::queueing::backoff_delay(how_.first_pause, how_.longest_pause, failures_ - 1));
}

answer<std::size_t> blob_reader::read_on(std::span<char> into) {
  if (!reply_)
    if (auto done = connect(); !done) return tl::unexpected(done.error());
  auto& reply = reply_.value();
  while (true) {
    auto n = reply.link->read(into);
    if (!n)
      return tl::unexpected(
          failure{kind::unreachable, fmt::format("failed to read {}: {}", reply.url, n.error().message)});
    if (*n == 0 && at_ < size_)
      return tl::unexpected(failure{kind::unreachable, fmt::format("failed to read {}: unexpected EOF", reply.url)});
    auto old = static_cast<std::size_t>(std::min<std::uint64_t>(skip_, *n));
    skip_ -= old;
    if (*n > 0 && old == *n) continue;
    std::copy(into.begin() + static_cast<std::ptrdiff_t>(old), into.begin() + static_cast<std::ptrdiff_t>(*n),
              into.begin());
    return *n - old;
  }
}

answer<std::size_t> blob_reader::read(std::span<char> into) {
  while (true) {
    auto n = read_on(into);
    if (n) {
      failures_ = 0;
      at_ += *n;
      if (at_ > size_)
        return tl::unexpected(failure{kind::other, fmt::format("{} is longer than {} bytes", digest_, size_)});
      return n;
    }
    reply_.reset();
    const bool may_pass = n.error().what == kind::unreachable || n.error().what == kind::busy;
    if (!may_pass || ++failures_ >= how_.tries || !pause()) return n;
  }
}

} // namespace troupe::net::registry
