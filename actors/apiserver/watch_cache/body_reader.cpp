#include "actors/apiserver/watch_cache/body_reader.hpp"
#include "actors/framework/base/completion.hpp"
#include "actors/framework/base/error.hpp"
#include <array>
#include <fmt/format.h>

namespace troupe::actors::watch_cache {

namespace {
constexpr std::size_t body_queries_max = 4, reads_per_step = 64, bytes_per_step = 1 << 20;
} // namespace

task<shared<body_result>> body_reader::read(shared<body_query> query) {
  if (running_ >= body_queries_max) {
    completion<caf::error> turn;
    waiting_.emplace_back(turn.callback());
    const auto error = co_await turn;
    if (error) throw request_error(error);
  }
  ++running_;
  body_result out;
  caf::error failure;
  try {
    co_await read_all(*query, out);
  } catch (const request_error& error) {
    failure = error.cause();
  }
  --running_;
  // Otherwise, queries would pile up behind a member that does not respond.
  wake(failure && code_of(failure) == errc::unavailable ? failure : caf::error());
  if (failure) throw request_error(failure);
  co_return share(std::move(out));
}

void body_reader::wake(const caf::error& failure) {
  if (std::exchange(waking_, true)) return; // A query can end without waiting, and must not recurse.
  while (!waiting_.empty() && (failure || running_ < body_queries_max)) {
    const auto resume = std::move(waiting_.front());
    waiting_.pop_front();
    resume(failure);
  }
  waking_ = false;
}

task<> body_reader::read_all(const body_query& query, body_result& out) {
  const auto count = query.objects.size();
  out.objects.resize(count);
  for (std::size_t next = 0; next < count;) {
    std::vector<task<>> reads;
    for (std::size_t bytes = 0; next < count && reads.size() < reads_per_step && bytes < bytes_per_step; ++next) {
      const auto& object = out.objects[next] = data_.recent().complete(query.objects[next]);
      if (!is_partial(object)) continue;
      bytes += object->text_bytes();
      reads.push_back(read_one(query, next, out));
    }
    if (!reads.empty()) co_await when_all(std::move(reads));
  }
}

task<> body_reader::read_one(const body_query& query, std::size_t index, body_result& out) {
  const auto stored = co_await read_version(*query.objects[index], query.at);
  const auto whole = shards::object_of(data_.cipher(), *stored);
  if (!whole) throw request_error(make_error(errc::storage_failed, whole.error().message()));
  data_.recent().add(*whole);
  out.objects[index] = *whole;
}

/// A key and its revision identify a value in every member and shard, so any read that finds them is valid. The hint
/// can be compacted. The newest value is then right unless the object has changed, or the member is behind.
task<store::mvcc::key_value_ptr> body_reader::read_version(const api::object& partial, std::int64_t hint) {
  store::mvcc::range_request range;
  range.keys.key = api::storage_key(data_.type(), partial.key());
  const std::array<std::int64_t, 3> revisions{hint, 0, partial.revision()};
  for (std::size_t i = hint > 0 ? 0 : 1; i < revisions.size(); ++i) {
    range.at = revisions[i];
    range.linearizable = range.at > 0; // This waits for the leader only if the member lacks the revision.
    const auto member = member_();
    const auto response = co_await member.range(range).or_error();
    if (response) {
      const auto& found = (*response)->kvs;
      if (!found.empty() && found.front()->mod_revision == partial.revision() && found.front()->value)
        co_return found.front();
    } else if (const auto code = code_of(response.error()); code != errc::compacted && code != errc::future_revision) {
      throw request_error(
          make_error(errc::unavailable, fmt::format("cannot read {}: {}", range.keys.key, text_of(response.error()))));
    }
  }
  throw request_error(make_error(errc::compacted, fmt::format("{} of {}", partial.revision(), range.keys.key)));
}

} // namespace troupe::actors::watch_cache
