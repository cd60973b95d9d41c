#pragma once
#include "policies/text/error.hpp"
#include "storage/mvcc/types.hpp"
#include <cstdint>
#include <iosfwd>
#include <string>
#include <vector>

/// `troupe store recover`: the way out when most voters of a cluster's store are lost for good.
namespace troupe::tools::backup {

struct survivor {
  std::size_t shards = 0;
  storage::mvcc::revision revision = 0; ///< the newest of shard 0 that this member has
  std::vector<std::string> others;      ///< the other nodes with the store, which are members no more afterwards
};

/// What there is to keep; changes nothing that counts. `store` is the directory of shard 0, `own` the id of its member.
/// The error is a sentence.
[[nodiscard]] error_or<survivor> look_at_survivor(const std::string& store, std::uint64_t own);

/// Makes this member the only voter of every shard. All that is in its logs counts from now on, also what no majority
/// had confirmed yet; the other nodes with the store are removed from the cluster, and this node gets the cluster-wide
/// components that only they had. All other nodes stay. Done again after a crash it comes to its end.
[[nodiscard]] error_or<survivor> recover_store(const std::string& store, std::uint64_t own);

struct recover_settings {
  std::string data_dir;
  bool yes = false;
};
/// The exit status; errors are one line on `err`.
[[nodiscard]] int recover(const recover_settings& s, std::ostream& out, std::ostream& err);

} // namespace troupe::tools::backup
