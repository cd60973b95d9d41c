#include "actors/proxy/wireguard/device_actor.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/proxy/network/machine.hpp"
#include "net/certificates/files.hpp"
#include "net/netlink/address.hpp"
#include "net/netlink/link.hpp"
#include "net/netlink/route.hpp"
#include "net/netlink/socket_address.hpp"
#include "net/process/process.hpp"
#include "policies/api/services/serving_hosts.hpp"
#include "policies/proxy/wireguard/mesh.hpp"
#include "policies/text/error.hpp"
#include "policies/text/strings.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <fmt/format.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/socket.h>

namespace troupe::actors::wireguard {

namespace {

namespace netlink = net::netlink;
using policies::network::ip_address;
using policies::services::wireguard_port;
using policies::wireguard::device_state;

/// Lower than every `route_metric`, so the device takes precedence over the route that rejects pod traffic.
constexpr std::uint32_t device_route_metric = 10'000;

/// Errors never include the standard output, which may contain the private key.
error_or<std::string> output_of(const text::command_line& argv, std::string_view input = {}) {
  const auto done = net::process::run({.argv = argv, .input = input, .limit = std::chrono::seconds(10)});
  if (done.ok()) return std::string(text::trim(done.out));
  const auto error = text::trim(done.err);
  const auto reason = done.timed_out ? "timed out" : error.substr(error.rfind('\n') + 1);
  return failure(fmt::format("'{} {}' failed: {}", argv.program(), argv.words().at(1), reason));
}

error_or<> execute(const text::command_line& argv, std::string_view input = {}) {
  return output_of(argv, input).map([](const std::string&) {});
}

bool bind_socket(const net::process::fd& socket, const ip_address& address, std::uint16_t port) {
  const netlink::socket_address local(address, port);
  return ::bind(socket.number(), local.get(), local.size()) == 0;
}

/// Sends ICMP echo requests. The responses only need to reach the device's counters, so nothing reads them.
void send_probes(const ip_address& source, const std::vector<ip_address>& targets) {
  using message = std::array<std::uint8_t, 8>;
  const auto echo_request = source.v6 ? message{128} : message{8, 0, 0xf7, 0xff}; // The kernel adds ICMPv6 checksums.
  const net::process::fd socket(::socket(source.v6 ? AF_INET6 : AF_INET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK,
                                         source.v6 ? int{IPPROTO_ICMPV6} : int{IPPROTO_ICMP}));
  if (!bind_socket(socket, source, 0)) return;
  for (const auto& target : targets) {
    const netlink::socket_address remote(target, 0);
    ::sendto(socket.number(), echo_request.data(), echo_request.size(), 0, remote.get(), remote.size());
  }
}

struct host_device {
  static inline const char* name = "wireguard_device";

  error_or<> load_key();
  [[nodiscard]] error_or<> create() const;
  [[nodiscard]] error_or<> prepare_interface() const;
  [[nodiscard]] error_or<device_state> read();

  device_config config;
  std::string interface, private_key, public_key;
};

error_or<> host_device::load_key() {
  if (!public_key.empty()) return {};
  if (auto installed = check_tools(); !installed) return installed;
  if (std::error_code error; !std::filesystem::exists(config.key_file, error) && !error) {
    const auto generated = output_of({"wg", "genkey"});
    if (!generated) return tl::unexpected(generated.error());
    const auto saved = net::certificates::save_private(config.key_file, *generated + "\n");
    if (!saved) return tl::unexpected(saved.error().message());
  }
  const auto loaded = net::certificates::load(config.key_file);
  if (!loaded) return tl::unexpected(loaded.error().message());
  const auto derived = output_of({"wg", "pubkey"}, *loaded);
  if (!derived) return failure(fmt::format("{}; delete {} to get a new key", derived.error(), config.key_file));
  private_key = *loaded;
  public_key = *derived;
  return {};
}

error_or<> host_device::create() const {
  if (if_nametoindex(interface.c_str()) != 0) return {};
  const auto in_kernel = netlink::make_wireguard(interface);
  if (!in_kernel) return tl::unexpected(in_kernel.error());
  if (*in_kernel) return {};
  const auto program = net::process::find_program("wireguard-go");
  if (program.empty()) return failure("the kernel does not support WireGuard; run 'apt-get install wireguard-go'");
  // In its own session, the daemon does not receive the signals that stop Troupe's process group.
  return execute({"setsid", program, interface});
}

error_or<> host_device::prepare_interface() const {
  constexpr std::uint32_t underlay_mtu_min = 576, underlay_mtu_max = 9000;
  const auto underlay_mtu =
      std::clamp(network::pod_mtu(config.instance, config.node_ip), underlay_mtu_min, underlay_mtu_max);
  auto done = create();
  if (done) done = netlink::set_up(interface, underlay_mtu - policies::network::wireguard_overhead);
  for (std::size_t i = 0; done && i < config.pods.size(); ++i) {
    const auto gateway = config.pods[i].first_host();
    done = netlink::add_address(interface, gateway, gateway.bits());
    if (done)
      done = netlink::put_route({.to = config.cluster[i].base,
                                 .bits = config.cluster[i].bits,
                                 .index = if_nametoindex(interface.c_str()),
                                 .source = gateway,
                                 .metric = device_route_metric,
                                 .protocol = policies::network::route_protocol});
  }
  if (!done) return done;
  // Masquerading must choose an address that relays forward. For IPv4 that is the first address of the device, and for
  // IPv6 one that is not deprecated.
  const auto probe = policies::wireguard::probe_address(config.pods[0]);
  return probe.v6 ? netlink::lease_address(if_nametoindex(interface.c_str()), probe, std::chrono::hours(24))
                  : netlink::add_address(interface, probe, probe.bits());
}

error_or<device_state> host_device::read() {
  auto state = prepare_interface()
                   .and_then([&] { return load_key(); })
                   .and_then([&] { return output_of({"wg", "show", interface, "dump"}); })
                   .map(policies::wireguard::parse_dump);
  if (!state) return state;
  error_or<> done;
  if (state->public_key != public_key)
    done = execute({"wg", "set", interface, "private-key", "/dev/stdin"}, private_key);
  if (done && state->port != wireguard_port) {
    // wireguard-go does not report a port conflict while it is still starting.
    if (!bind_socket(net::process::fd(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)), INADDR_ANY, wireguard_port))
      return failure(fmt::format("UDP port {} is in use; stop the process that uses it", wireguard_port));
    done = execute({"wg", "set", interface, "listen-port", std::to_string(wireguard_port)});
  }
  if (!done) return tl::unexpected(done.error());
  state->public_key = public_key;
  return state;
}

device_actor::behavior_type host_device_actor(stateful<host_device, device_actor::base>* self,
                                              const device_config& config) {
  auto& s = self->state;
  s.config = config;
  s.interface = policies::network::wireguard_name(config.instance);
  tell_state(self, [&s] { return api::json::object{{"interface", s.interface}, {"publicKey", s.public_key}}; });
  return {[&s](read_atom) -> caf::result<device_state> {
            auto state = s.read();
            if (!state) return make_error(errc::unavailable, state.error().message());
            return std::move(*state);
          },
          [&s](write_atom, const device_job& job) -> caf::result<bool> {
            const auto changes = policies::wireguard::peer_changes(job.present, job.wanted);
            text::command_line argv{"wg", "set", s.interface};
            for (const auto& change : changes)
              argv.add({change});
            const auto done = changes.empty() ? error_or<>() : execute(argv);
            if (!done) return make_error(errc::unavailable, done.error().message());
            send_probes(policies::wireguard::probe_address(s.config.pods[0]), job.probes);
            return true;
          }};
}

} // namespace

device_actor spawn_device(caf::local_actor& parent, const environment& env, const device_config& config) {
  return spawn_blocking(parent, env, host_device_actor, config);
}

error_or<> check_tools() {
  if (!net::process::find_program("wg").empty()) return {};
  return failure("the cluster uses WireGuard, but wg is not installed; run 'apt-get install wireguard-tools'");
}

} // namespace troupe::actors::wireguard
