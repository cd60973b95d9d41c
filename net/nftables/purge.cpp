#include "net/nftables/purge.hpp"
#include "net/nftables/client.hpp"
#include "net/nftables/cut.hpp"
#include "net/nftables/ruleset.hpp"

namespace troupe::net::nftables {

error_or<> purge(std::string_view instance) {
  client c;
  auto done = c.run(no_table(table_name(instance)));
  if (done) done = c.run("list tables");
  // The kernel may lack IPv6, so that table is named only if it exists.
  const bool has_ipv6 = done && done->find("table ip6 " + table_name(instance) + "\n") != std::string::npos;
  if (done) done = c.run(mend_all(instance, *done) + (has_ipv6 ? no_table(table_name(instance), ip_family::ipv6) : ""));
  if (!done) return tl::unexpected(done.error());
  return {};
}

} // namespace troupe::net::nftables
