#pragma once
#include <memory>
#include <string>
#include <string_view>

struct evp_md_ctx_st;

namespace troupe::storage::backup {

/// SHA-256 of bytes that come in pieces.
class digest {
public:
  static constexpr std::size_t bytes = 32;
  digest();
  void add(std::string_view piece);
  /// `bytes` long. Ends it: nothing may be added afterwards.
  [[nodiscard]] std::string finish();

private:
  std::unique_ptr<evp_md_ctx_st, void (*)(evp_md_ctx_st*)> context_;
};

} // namespace troupe::storage::backup
