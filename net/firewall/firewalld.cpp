#include "net/firewall/firewalld.hpp"
#include "net/systemd/bus.hpp"

namespace troupe::net::firewall {

namespace {

/// A source or an interface, as the names of firewalld's methods call it.
struct zone_member {
  std::string kind, name;
};

/// After the first error, all calls do nothing and return an empty string.
class firewalld_session {
public:
  firewalld_session() : bus_(systemd::connect_to_bus()) {}

  std::string runtime_zone(const zone_member& member) {
    return call(false, "getZoneOf" + member.kind, "s", member.name);
  }
  std::string permanent_zone(const zone_member& member) {
    return call(true, "getZoneOf" + member.kind, "s", member.name);
  }
  /// An empty zone is the default one.
  void change(const char* verb, const zone_member& member, const std::string& zone) {
    call(false, verb + member.kind, "ss", zone, member.name);
    has_changed_ = true;
  }
  [[nodiscard]] error_or<bool> result() const {
    if (!bus_) return failure("firewalld", bus_.error());
    return has_changed_;
  }

private:
  std::string call(bool is_permanent, const std::string& method, const char* types, const std::string& first,
                   const std::string& second = "") {
    using namespace systemd;
    if (!bus_) return {};
    constexpr auto* service = "org.fedoraproject.FirewallD1";
    const auto* path = is_permanent ? "/org/fedoraproject/FirewallD1/config" : "/org/fedoraproject/FirewallD1";
    const auto* interface = is_permanent ? "org.fedoraproject.FirewallD1.config" : "org.fedoraproject.FirewallD1.zone";
    reply_error cause;
    sd_bus_message* received = nullptr;
    int code = sd_bus_call_method(bus_->get(), service, path, interface, method.c_str(), cause.get(), &received, types,
                                  first.c_str(), second.c_str());
    const message_ptr reply(received);
    const char* zone = "";
    if (code >= 0) code = sd_bus_message_read(reply.get(), "s", &zone);
    if (code < 0) bus_ = failure(fmt::format("{}: {}", method, cause.text(code)));
    return zone;
  }

  error_or<systemd::bus_ptr> bus_;
  bool has_changed_ = false;
};

} // namespace

error_or<bool> register_with_firewalld(const cluster_traffic& traffic) {
  firewalld_session firewalld;
  if (const zone_member bridge{"Interface", traffic.bridge}; firewalld.runtime_zone(bridge).empty())
    firewalld.change("add", bridge,
                     traffic.uplink.empty() ? "" : firewalld.runtime_zone({"Interface", traffic.uplink}));
  for (const auto& own : traffic.families)
    if (const zone_member pods{"Source", own.pods}; firewalld.runtime_zone(pods).empty())
      firewalld.change("add", pods, "trusted");
  return firewalld.result();
}

error_or<bool> deregister_from_firewalld(const cluster_traffic& traffic) {
  firewalld_session firewalld;
  const auto remove_if_temporary = [&](const zone_member& member) {
    if (const auto zone = firewalld.runtime_zone(member); !zone.empty() && firewalld.permanent_zone(member).empty())
      firewalld.change("remove", member, zone);
  };
  // Without the bridge, the sources are not ours.
  const zone_member bridge{"Interface", traffic.bridge};
  if (firewalld.runtime_zone(bridge).empty()) return firewalld.result();
  for (const auto& own : traffic.families)
    remove_if_temporary({"Source", own.pods});
  remove_if_temporary(bridge);
  return firewalld.result();
}

} // namespace troupe::net::firewall
