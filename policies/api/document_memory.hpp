#pragma once
#include "policies/api/json.hpp"
#include <cstddef>
#include <memory>

namespace troupe::api {

/// Memory of one parsed document: a few blocks instead of one allocation a value, because caches hold many documents
/// and never change them.
///
/// A Boost.JSON value allocates where the value did that it was copied from, and copies outlive the document. So all
/// documents share one resource that needs no counting: while a thread fills a document, it gives out the blocks of
/// that one, and otherwise memory of the heap.
class document_memory {
public:
  /// `bytes` is the size of the first block.
  /// `lender` stays alive as long as this memory, because the document points into it.
  explicit document_memory(std::size_t bytes, std::shared_ptr<const void> lender = nullptr)
      : lender_(std::move(lender)) {
    grow(bytes);
  }
  ~document_memory();
  document_memory(const document_memory&) = delete;
  document_memory& operator=(const document_memory&) = delete;

  [[nodiscard]] std::size_t size() const noexcept { return size_; }

  /// The resource of all documents. Safe from all threads, and never destroyed.
  [[nodiscard]] static json::storage_ptr resource() noexcept;

  /// As long as it lives, what its thread takes from the resource comes from `memory`, which must live as long as every
  /// value made meanwhile. They do not nest.
  class filling {
  public:
    explicit filling(document_memory& memory) noexcept;
    ~filling();
    filling(const filling&) = delete;
    filling& operator=(const filling&) = delete;
  };

  /// Frees what was taken from the memory that is being filled during its lifetime.
  class discarding {
  public:
    discarding() noexcept;
    ~discarding();
    discarding(const discarding&) = delete;
    discarding& operator=(const discarding&) = delete;

  private:
    std::size_t next_, end_;
  };

private:
  friend class document_resource;
  struct block {
    block* before;
  };
  void grow(std::size_t bytes);
  [[nodiscard]] void* take(std::size_t bytes, std::size_t align);

  std::shared_ptr<const void> lender_;
  block* last_ = nullptr;
  std::size_t size_ = 0; ///< The bytes of all blocks.
  std::size_t next_ = 0, end_ = 0; ///< addresses of what is free in the last block
};

} // namespace troupe::api
