#include "storage/mvcc/codec.hpp"
#include "policies/text/varint.hpp"

namespace troupe::storage::mvcc {

void writer::number(std::uint64_t x) { troupe::text::put_varint(out_, x); }

std::uint8_t reader::byte() {
  if (in_.empty()) {
    fail();
    return 0;
  }
  auto x = static_cast<std::uint8_t>(in_.front());
  in_.remove_prefix(1);
  return x;
}

std::uint64_t reader::number() {
  if (const auto x = troupe::text::take_varint(in_)) return *x;
  fail();
  return 0;
}

std::string_view reader::text() {
  auto size = number();
  if (size > in_.size()) {
    fail();
    return {};
  }
  auto x = in_.substr(0, size);
  in_.remove_prefix(size);
  return x;
}

std::size_t reader::count() {
  auto n = number();
  if (n <= in_.size()) return n;
  fail();
  return 0;
}

} // namespace troupe::storage::mvcc
