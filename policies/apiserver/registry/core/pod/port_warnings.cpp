#include "policies/apiserver/warnings/parts.hpp"
#include <fmt/format.h>
#include <map>
#include <vector>

namespace troupe::policies::warnings {

namespace {

struct declared_port {
  std::string at;
  std::string_view name, protocol, host_ip;
  std::int64_t number = 0, host_number = 0;

  [[nodiscard]] std::string go_text() const {
    return fmt::format("{{Name:{} HostPort:{} ContainerPort:{} Protocol:{} HostIP:{}}}", name, host_number, number,
                       protocol, host_ip);
  }
};

/// What is wrong with a port that another container, or the same one, has declared as well.
std::string_view overlap(const declared_port& a, const declared_port& b) {
  if (a.host_ip == b.host_ip && a.host_number == b.host_number) return "duplicate port definition";
  if (a.host_number == 0 || b.host_number == 0) return "overlapping port definition";
  if (a.host_number == b.host_number && a.host_ip.empty() != b.host_ip.empty())
    return "dangerously ambiguous port definition";
  return {};
}

} // namespace

void about_ports(texts& out, const field_path& spec_at, const json::object& spec) {
  std::vector<declared_port> all;
  for_each_container(spec_at, spec, [&](const field_path& container, const json::object& c) {
    for (const auto& [p_at, p] : objects_in(container, c, "ports"))
      all.push_back({p_at.text(), api::string_at(p, {"name"}), api::string_at(p, {"protocol"}),
                     api::string_at(p, {"hostIP"}), api::int_at(p, {"containerPort"}), api::int_at(p, {"hostPort"})});
  });
  // A response has room for few warnings, so a port is compared only with the first ports of the same number.
  constexpr std::size_t compared_max = 16;
  std::map<std::pair<std::int64_t, std::string_view>, std::vector<const declared_port*>> by_number;
  for (auto& p : all) {
    if (!p.host_ip.empty() && p.host_number == 0)
      out.push_back(fmt::format("{}: hostIP set without hostPort: {}", p.at, p.go_text()));
    auto& earlier = by_number[{p.number, p.protocol}];
    for (auto* other : earlier)
      if (auto what = overlap(p, *other); !what.empty())
        out.push_back(fmt::format("{}: {} with {}", p.at, what, other->at));
    if (earlier.size() < compared_max) earlier.push_back(&p);
  }
  std::map<std::string_view, std::string_view> first_with_name;
  for (auto& p : all)
    if (auto [first, fresh] = first_with_name.emplace(p.name, p.at); !fresh && !p.name.empty())
      out.push_back(fmt::format("{0}: duplicate port name \"{1}\" with {2}, services and probes that select ports by "
                                "name will use {2}",
                                p.at, p.name, first->second));
}

} // namespace troupe::policies::warnings
