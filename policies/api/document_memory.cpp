#include "policies/api/document_memory.hpp"
#include <algorithm>
#include <cassert>
#include <cstdint>
#include <new>

namespace troupe::api {

namespace {

/// The heap gives out multiples of this for blocks of at least this size, and documents give out no such address: so
/// an address tells what is to be freed.
constexpr std::size_t heap_step = 16;
static_assert(__STDCPP_DEFAULT_NEW_ALIGNMENT__ == heap_step);

constexpr bool of_heap(std::size_t address) { return address % heap_step == 0; }

thread_local document_memory* filled = nullptr;

} // namespace

class document_resource final : public json::memory_resource {
private:
  void* do_allocate(std::size_t bytes, std::size_t align) override {
    return filled ? filled->take(bytes, align) : ::operator new(std::max(bytes, heap_step));
  }
  void do_deallocate(void* at, std::size_t, std::size_t) override {
    if (of_heap(reinterpret_cast<std::uintptr_t>(at))) ::operator delete(at);
  }
  bool do_is_equal(const json::memory_resource& other) const noexcept override { return this == &other; }
};

json::storage_ptr document_memory::resource() noexcept {
  static auto* const all = new document_resource;
  return all;
}

document_memory::filling::filling(document_memory& memory) noexcept {
  assert(!filled);
  filled = &memory;
}
document_memory::filling::~filling() { filled = nullptr; }

document_memory::discarding::discarding() noexcept : next_(filled->next_), end_(filled->end_) {}

document_memory::discarding::~discarding() {
  if (filled->end_ == end_) filled->next_ = next_;
}

document_memory::~document_memory() {
  while (last_) ::operator delete(std::exchange(last_, last_->before));
}

void document_memory::grow(std::size_t bytes) {
  bytes += sizeof(block) + heap_step;
  size_ += bytes;
  last_ = new (::operator new(bytes)) block{last_};
  next_ = reinterpret_cast<std::uintptr_t>(last_ + 1);
  end_ = reinterpret_cast<std::uintptr_t>(last_) + bytes;
}

void* document_memory::take(std::size_t bytes, std::size_t align) {
  align = std::min(align, alignof(json::value)); // Boost.JSON often asks for the largest, and nothing of it needs that.
  for (;;) {
    auto at = (next_ + align - 1) / align * align;
    if (of_heap(at)) at += align;
    if (at <= end_ && bytes <= end_ - at) {
      next_ = at + bytes;
      return reinterpret_cast<void*>(at);
    }
    constexpr std::size_t usual = 512;
    grow(std::max(bytes, usual));
  }
}

} // namespace troupe::api
