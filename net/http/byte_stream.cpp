#include "net/http/byte_stream.hpp"

namespace troupe::net::http {

namespace {

void pass_bytes(const byte_stream_ptr& from, const byte_stream_ptr& into) {
  constexpr std::size_t ahead_max = 256 << 10;
  const std::weak_ptr<byte_stream> source = from;
  into->on_drained([source] {
    if (auto stream = source.lock()) stream->resume();
  });
  from->start(
      [source, into](std::string_view bytes) {
        auto stream = source.lock();
        // Before the write, so that the news that it has drained comes after the pause.
        if (stream && into->pending() > ahead_max) stream->pause();
        into->write(std::string(bytes));
      },
      [into] { into->close(); });
}

} // namespace

void splice(const byte_stream_ptr& one, const byte_stream_ptr& other) {
  pass_bytes(one, other);
  pass_bytes(other, one);
}

} // namespace troupe::net::http
