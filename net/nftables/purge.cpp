#include "net/nftables/purge.hpp"
#include "net/nftables/client.hpp"
#include "net/nftables/cut.hpp"
#include "net/nftables/listing.hpp"
#include "net/nftables/ruleset.hpp"

namespace troupe::net::nftables {

error_or<> purge(std::string_view instance) {
  return list_tables().and_then([&](const std::vector<table_id>& tables) {
    auto removal = mend_all(instance, tables);
    for (const auto& table : tables)
      if (table.name == table_name(instance)) removal += no_table(table);
    return commit(removal);
  });
}

} // namespace troupe::net::nftables
