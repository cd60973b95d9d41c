#include "actors/runtime/images/byte_blocks.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/registry/digest.hpp"
#include <fcntl.h>
#include <fmt/format.h>
#include <isa-l/igzip_lib.h>

namespace troupe::actors::runtime {

error_or<block_source> blocks_of_file(const std::string& path, const std::string& digest) {
  struct open_file {
    net::process::fd file;
    net::registry::digester sum;
    std::vector<char> buffer = std::vector<char>(block_pipe::block_size);
    bool ended = false;
  };
  auto from = std::make_shared<open_file>();
  from->file.reset(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!from->file) return files::errno_failure("open " + path);
  return [from, path, digest]() -> error_or<std::string_view> {
    if (from->ended) return std::string_view();
    auto n = ::read(from->file.number(), from->buffer.data(), from->buffer.size());
    if (n < 0) return files::errno_failure("read " + path);
    std::string_view out(from->buffer.data(), static_cast<std::size_t>(n));
    if (!digest.empty()) from->sum.add(out);
    if (n > 0) return out;
    from->ended = true;
    if (auto found = digest.empty() ? digest : from->sum.text(); found != digest)
      return failure(fmt::format("the layer's digest is {}, not {}", found, digest));
    return out;
  };
}

block_source unzipped(block_source packed) {
  struct stream {
    inflate_state state;
    std::unique_ptr<std::uint8_t[]> out{new std::uint8_t[block_pipe::block_size]};
    bool ended = false;
  };
  auto s = std::make_shared<stream>();
  isal_inflate_init(&s->state);
  s->state.crc_flag = ISAL_GZIP;
  return [s, packed = std::move(packed)]() -> error_or<std::string_view> {
    auto& z = s->state;
    while (true) {
      if (z.avail_in == 0 && !s->ended) {
        auto more = packed();
        if (!more) return more;
        s->ended = more->empty();
        z.next_in = reinterpret_cast<std::uint8_t*>(const_cast<char*>(more->data()));
        z.avail_in = static_cast<std::uint32_t>(more->size());
      }
      if (z.block_state == ISAL_BLOCK_FINISH) {
        if (z.avail_in == 0 && s->ended) return std::string_view();
        if (z.avail_in == 0) continue;
        isal_inflate_reset(&z); // Another part.
      }
      z.next_out = s->out.get();
      z.avail_out = block_pipe::block_size;
      if (auto r = isal_inflate(&z); r < 0) return failure(fmt::format("gzip: invalid data ({})", r));
      if (auto n = block_pipe::block_size - z.avail_out; n > 0)
        return std::string_view(reinterpret_cast<char*>(s->out.get()), n);
      if (s->ended && z.avail_in == 0 && z.block_state != ISAL_BLOCK_FINISH) return failure("gzip: unexpected EOF");
    }
  };
}

std::span<char> block_pipe::room() {
  std::unique_lock guard(mutex_);
  // The reader still looks at the block that it took last.
  changed_.wait(guard, [&] { return abandoned_ || written_ - taken_ < ring_.size() - 1; });
  if (abandoned_) return {};
  auto& b = ring_[written_ % ring_.size()];
  if (!b.bytes) b.bytes.reset(new char[block_size]);
  return {b.bytes.get(), block_size};
}

void block_pipe::push(std::size_t size) {
  std::lock_guard guard(mutex_);
  ring_[written_++ % ring_.size()].size = size;
  changed_.notify_all();
}

void block_pipe::finish(error_or<> outcome) {
  std::lock_guard guard(mutex_);
  finished_ = true;
  outcome_ = std::move(outcome);
  changed_.notify_all();
}

error_or<std::string_view> block_pipe::next() {
  std::unique_lock guard(mutex_);
  changed_.wait(guard, [&] { return finished_ || taken_ < written_; });
  if (taken_ < written_) {
    auto& b = ring_[taken_++ % ring_.size()];
    changed_.notify_all();
    return std::string_view(b.bytes.get(), b.size);
  }
  if (!outcome_) return failure(outcome_.error());
  return std::string_view();
}

void block_pipe::abandon() {
  std::lock_guard guard(mutex_);
  abandoned_ = true;
  changed_.notify_all();
}

} // namespace troupe::actors::runtime
