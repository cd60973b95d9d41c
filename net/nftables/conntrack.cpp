#include "net/nftables/conntrack.hpp"
#include "net/netlink/address.hpp"
#include <arpa/inet.h>
#include <cerrno>
#include <cstring>
#include <libnetfilter_conntrack/libnetfilter_conntrack.h>
#include <memory>
#include <netinet/in.h>

namespace troupe::net::nftables {

namespace {

struct close_handle {
  void operator()(nfct_handle* h) const noexcept { nfct_close(h); }
};
struct free_entry {
  void operator()(nf_conntrack* c) const noexcept { nfct_destroy(c); }
};
using handle = std::unique_ptr<nfct_handle, close_handle>;
using entry = std::unique_ptr<nf_conntrack, free_entry>;

struct search {
  const std::set<udp_flow>& wanted;
  const udp_targets& targets;
  std::set<ip_address> local_addresses;
  std::vector<entry> found;

  [[nodiscard]] bool misses_target(const udp_flow& flow) const {
    auto target = targets.find({flow.address, flow.port});
    // Flows to other hosts may use the number of a node port.
    if (target == targets.end() && local_addresses.contains(flow.address))
      target = targets.find({ip_address::any(flow.address.family()), flow.port});
    return target != targets.end() && !target->second.contains(flow.to);
  }
};

std::set<ip_address> addresses_of_host() {
  std::set<ip_address> out;
  for (const auto& each : netlink::addresses().value_or(std::vector<netlink::address>{}))
    out.insert(each.ip);
  return out;
}

ip_address address_in(const nf_conntrack* flow, nf_conntrack_attr of_ipv4, nf_conntrack_attr of_ipv6) {
  const bool v6 = nfct_get_attr_u8(flow, ATTR_L3PROTO) == AF_INET6;
  const auto* bytes = nfct_get_attr(flow, v6 ? of_ipv6 : of_ipv4);
  return bytes ? ip_address::from_bytes(bytes, v6 ? 16 : 4) : ip_address();
}

int visit(nf_conntrack_msg_type, nf_conntrack* flow, void* data) {
  auto& s = *static_cast<search*>(data);
  if (nfct_get_attr_u8(flow, ATTR_L4PROTO) != IPPROTO_UDP) return NFCT_CB_CONTINUE;
  udp_flow f{
      address_in(flow, ATTR_ORIG_IPV4_DST, ATTR_ORIG_IPV6_DST),
      ntohs(nfct_get_attr_u16(flow, ATTR_ORIG_PORT_DST)),
      {address_in(flow, ATTR_REPL_IPV4_SRC, ATTR_REPL_IPV6_SRC), ntohs(nfct_get_attr_u16(flow, ATTR_REPL_PORT_SRC))}};
  auto any = f;
  any.address = ip_address::any(f.address.family());
  if (s.wanted.contains(f) || s.wanted.contains(any) || s.misses_target(f)) s.found.emplace_back(nfct_clone(flow));
  return NFCT_CB_CONTINUE;
}

tl::unexpected<error> failed(const char* what) { return failure(error::from_errno(what, errno)); }

template <class Change>
error_or<std::size_t> for_each_entry(const std::set<udp_flow>& flows, const udp_targets& targets, Change change_entry) {
  if (flows.empty() && targets.empty()) return 0;
  handle reader(nfct_open(CONNTRACK, 0)), writer(nfct_open(CONNTRACK, 0));
  if (!reader || !writer) return failed("cannot open the conntrack table");
  search s{flows, targets, addresses_of_host(), {}};
  nfct_callback_register(reader.get(), NFCT_T_ALL, visit, &s);
  std::uint32_t family = AF_UNSPEC;
  if (nfct_query(reader.get(), NFCT_Q_DUMP, &family) != 0) return failed("cannot read the conntrack table");
  for (auto& e : s.found)
    if (change_entry(writer.get(), e.get()) != 0 && errno != ENOENT) return failed("cannot change a conntrack entry");
  return s.found.size();
}

} // namespace

std::set<udp_flow> cut_flows(const change& c) {
  std::set<udp_flow> out;
  for (auto& [f, before] : c.removed) {
    if (!f.udp) continue;
    auto now = c.added.find(f);
    std::set<endpoint> kept;
    if (now != c.added.end()) kept.insert(now->second.endpoints.begin(), now->second.endpoints.end());
    for (auto& e : before.endpoints)
      if (!kept.contains(e)) out.insert({f.address, f.port, e});
  }
  return out;
}

udp_targets first_targets(const change& c) {
  udp_targets out;
  for (auto& [f, now] : c.added) {
    auto before = c.removed.find(f);
    if (f.udp && !now.endpoints.empty() && (before == c.removed.end() || before->second.endpoints.empty()))
      out[{f.address, f.port}].insert(now.endpoints.begin(), now.endpoints.end());
  }
  return out;
}

error_or<std::size_t> forget(const std::set<udp_flow>& flows, const udp_targets& targets) {
  return for_each_entry(flows, targets, [](nfct_handle* writer, const nf_conntrack* found) {
    return nfct_query(writer, NFCT_Q_DESTROY, found);
  });
}

error_or<std::size_t> expire(const std::set<udp_flow>& flows, std::chrono::seconds idle) {
  const auto seconds = static_cast<std::uint32_t>(idle.count());
  return for_each_entry(flows, {}, [seconds](nfct_handle* writer, const nf_conntrack* found) {
    if (nfct_get_attr_u32(found, ATTR_TIMEOUT) <= seconds) return 0;
    const entry update(nfct_new());
    if (!update) return -1;
    nfct_copy(update.get(), found, NFCT_CP_ORIG);
    nfct_set_attr_u32(update.get(), ATTR_TIMEOUT, seconds);
    return nfct_query(writer, NFCT_Q_UPDATE, update.get());
  });
}

} // namespace troupe::net::nftables
