#include "policies/api/services/custom_dns.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/text/formats.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::services {

namespace {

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
        const auto name = domain_name(words[i]);
        if (!name) return tl::unexpected(name.error());
        if (auto& known = result.hosts[*name]; std::ranges::count(known, *address) == 0) known.push_back(*address);
        result.host_names.emplace(narrowed(*address), *name);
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
      const auto colon = parse_any_ip(written) ? std::string::npos : written.rfind(':');
      const auto host = std::string(text::trim(std::string_view(written).substr(0, colon), "[]"));
      const auto address = parse_any_ip(host);
      const auto port =
          text::parse_integer<std::uint16_t>(colon == std::string::npos ? "53" : written.substr(colon + 1));
      if (!address || !port || *port == 0)
        return tl::unexpected(fmt::format("\"{}\" is not an IP address with an optional port", written));
      if (address == parse_any_ip(dns_address_) || address == parse_any_ip("0.0.0.0") || address == parse_any_ip("::"))
        return tl::unexpected(host + " is cluster DNS itself");
      if (!servers.addresses.empty() && *port != servers.port)
        return troupe::failure("all servers in a list must use the same port");
      servers.addresses.push_back(*address);
      servers.port = *port;
    }
    result.forwarded[domain] = std::move(servers);
    return {};
  }

  std::string_view cluster_domain_, dns_address_;
};

} // namespace

const std::pair<const std::string, name_servers>* custom_dns::servers_for(std::string_view name) const {
  if (forwarded.empty()) return nullptr;
  const auto lower = text::lower(name);
  for (std::string_view domain = lower;; domain.remove_prefix(std::min(domain.find('.'), domain.size() - 1) + 1)) {
    if (const auto found = forwarded.find(domain); found != forwarded.end()) return &*found;
    if (domain.empty()) return nullptr;
  }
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
