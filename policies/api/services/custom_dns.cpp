#include "policies/api/services/custom_dns.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/text/formats.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::services {

namespace {

constexpr std::string_view wildcard_label = "_wildcard.";

class custom_dns_parser {
public:
  custom_dns_parser(std::string_view cluster_domain, std::string_view dns_address)
      : cluster_domain_(cluster_domain), dns_address_(dns_address) {}

  error_or<> add(std::string_view key, std::string_view content) {
    if (key == "hosts") return add_hosts(content);
    if (key != "stubDomains" && key != "upstreamNameservers")
      return troupe::failure("unknown key; use hosts, stubDomains or upstreamNameservers");
    const auto document = documents::document::read(content, {.as_written = true});
    if (!document) return tl::unexpected(document.error().text());
    if (document->value().is_null()) return {};
    return key == "stubDomains" ? add_stub_domains(document->value()) : add_servers("", document->value());
  }

  custom_dns result;

private:
  [[nodiscard]] error_or<std::string> domain_name(std::string_view written) const {
    auto name = text::lower(text::trim(written, "."));
    if (!validation::is_dns_subdomain(text::replace_all(name, "_", "x")).empty())
      return tl::unexpected(fmt::format("\"{}\" is not a DNS name", written));
    if (("." + name).ends_with(fmt::format(".{}", cluster_domain_)))
      return tl::unexpected(fmt::format("{} is in the cluster's domain; create a Service instead", name));
    return name;
  }

  error_or<> add_hosts(std::string_view content) {
    for (const auto line : text::split(content, '\n')) {
      const auto entry = text::replace_all(text::trim(line.substr(0, line.find('#'))), "\t", " ");
      auto words = text::split(entry, ' ');
      std::erase(words, "");
      if (words.empty()) continue;
      const auto address = parse_any_ip(words[0]);
      if (!address || words.size() < 2)
        return tl::unexpected(fmt::format("\"{}\" is not an IP address followed by names", entry));
      for (std::size_t i = 1; i < words.size(); ++i) {
        const auto name = domain_name(with_wildcard_labels(words[i]));
        if (!name) return tl::unexpected(name.error());
        result.add_host(*name, *address);
      }
    }
    return {};
  }

  error_or<> add_stub_domains(const api::json::value& domains) {
    if (!domains.is_object()) return troupe::failure("expected a map from domains to lists of servers");
    for (const auto& entry : domains.get_object()) {
      auto added =
          domain_name(entry.key()).and_then([&](const auto& name) { return add_servers(name, entry.value()); });
      if (!added) return added;
    }
    return {};
  }

  error_or<> add_servers(const std::string& domain, const api::json::value& list) {
    if (domain.empty() && list == api::json::array()) return {};
    if (!list.is_array() || list.get_array().empty())
      return troupe::failure("expected a list of servers, such as [10.0.0.2, 10.0.0.3]");
    name_servers servers;
    for (const auto& item : list.get_array()) {
      const auto written = item.is_string() ? std::string(item.get_string()) : api::json::serialize(item);
      if (auto added = servers.add(written, dns_address_); !added) return added;
    }
    result.forwarded[domain] = std::move(servers);
    return {};
  }

  std::string_view cluster_domain_, dns_address_;
};

} // namespace

bool is_dns_name(std::string_view name) {
  const auto is_allowed = [](char c) { return text::is_lower_alnum(c) || c == '-' || c == '_'; };
  return name.size() <= 253 && std::ranges::all_of(text::split(name, '.'), [&](std::string_view label) {
           return !label.empty() && label.size() <= 63 && std::ranges::all_of(label, is_allowed);
         });
}

bool is_dns_value(dns_type type, std::string_view content) {
  if (type == dns_type::txt) return true;
  if (type == dns_type::cname || type == dns_type::ptr) return is_dns_name(content);
  const auto address = parse_address(content);
  return address && type == (address->v6 ? dns_type::aaaa : dns_type::a);
}

bool is_in_domain(std::string_view name, std::string_view domain) {
  return domain.empty() || name == domain || (name.ends_with(domain) && name[name.size() - domain.size() - 1] == '.');
}

std::string with_wildcard_labels(std::string_view hosts) {
  auto out = fmt::format(" {}", hosts);
  for (const auto* wildcard : {" *.", "\t*."})
    out = text::replace_all(out, wildcard, fmt::format(" {}", wildcard_label));
  return out.substr(1);
}

error_or<> name_servers::add(std::string_view written, std::string_view dns_address) {
  const auto colon = parse_any_ip(written) ? std::string_view::npos : written.rfind(':');
  const auto host = text::trim(written.substr(0, colon), "[]");
  const auto address = parse_any_ip(host);
  const auto number =
      text::parse_integer<std::uint16_t>(colon == std::string_view::npos ? "53" : written.substr(colon + 1));
  if (!address || !number || *number == 0)
    return troupe::failure(fmt::format("{:?} is not an IP address with an optional port", written.substr(0, 80)));
  if (address == parse_any_ip(dns_address) || address == parse_any_ip("0.0.0.0") || address == parse_any_ip("::"))
    return troupe::failure(fmt::format("{} is cluster DNS itself", host));
  if (!addresses.empty() && *number != port) return troupe::failure("all servers in a list must use the same port");
  addresses.push_back(*address);
  port = *number;
  return {};
}

void custom_dns::add_host(const std::string& name, const any_ip& address) {
  const bool is_wildcard = name.starts_with(wildcard_label);
  auto& known = is_wildcard ? wildcards[name.substr(wildcard_label.size())] : hosts[name];
  if (std::ranges::count(known, address) == 0) known.push_back(address);
  if (!is_wildcard) host_names.emplace(narrowed(address), name);
}

const std::vector<any_ip>* custom_dns::addresses_of(std::string_view name) const {
  if (const auto found = hosts.find(name); found != hosts.end()) return &found->second;
  text::take_until(name, '.');
  const auto* found = closest_domain(wildcards, name);
  return found ? &found->second : nullptr;
}

const std::pair<const std::string, name_servers>* custom_dns::servers_for(std::string_view name) const {
  if (forwarded.empty()) return nullptr;
  return closest_domain(forwarded, text::lower(name));
}

error_or<custom_dns> parse_custom_dns(const api::json::object& data, std::string_view cluster_domain,
                                      std::string_view dns_address) {
  custom_dns_parser parser(cluster_domain, dns_address);
  for (const auto& entry : data)
    if (auto added = parser.add(entry.key(), api::string_at(data, {entry.key()})); !added)
      return tl::unexpected(fmt::format("{}: {}", std::string_view(entry.key()), added.error()));
  return std::move(parser.result);
}

} // namespace troupe::policies::services
