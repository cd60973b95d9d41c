#include "net/nftables/table_watch.hpp"
#include "net/nftables/listing.hpp"
#include "net/nftables/objects.hpp"

namespace troupe::net::nftables {

error_or<std::vector<std::uint64_t>> table_watch::read_handles() const {
  const auto status = status_of(table_);
  if (!status) return failure(status.error());
  std::vector<std::uint64_t> out;
  if (status->handle == 0 || status->is_dormant) return out;
  const auto add = [&](nftnl_rule* rule) {
    out.push_back(nftnl_rule_get_u64(rule, NFTNL_RULE_HANDLE));
    return true;
  };
  return for_rules(table_, chain_, [&] { out = {status->handle}; }, add).map([&] { return std::move(out); });
}

error_or<bool> table_watch::is_unchanged() const {
  return read_handles().map([this](const auto& handles) { return !handles.empty() && handles == known_; });
}

} // namespace troupe::net::nftables
