#include "policies/dns/machine_names.hpp"
#include "policies/text/address_span.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"

namespace troupe::policies::services {

node_hosts machine_names_in(std::string_view hosts_file) {
  node_hosts out;
  for (auto line : text::split(hosts_file, '\n')) {
    const auto entry = text::replace_all(text::lower(text::trim(text::take_until(line, '#'))), "\t", " ");
    const auto fields = text::split(entry, ' ');
    const auto ip = text::parse_ip(fields.front());
    const auto address = parse_any_ip(fields.front());
    if (!ip || !address || ip->loopback()) continue;
    for (const auto name : fields)
      if (name.starts_with("host.") && name.ends_with(".internal"))
        out.try_emplace(std::string(name), std::vector<any_ip>(1, *address));
  }
  return out;
}

} // namespace troupe::policies::services
