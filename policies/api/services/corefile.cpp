#include "policies/api/services/corefile.hpp"
#include "policies/text/strings.hpp"
#include <iterator>
#include <set>
#include <span>
#include <utility>

namespace troupe::policies::services {

namespace {

using corefile_words = std::vector<std::string>;

struct corefile_directive {
  corefile_words words; ///< Never empty
  std::size_t line = 0;
  std::vector<corefile_directive> body{};

  [[nodiscard]] std::span<const std::string> from(std::size_t first) const {
    return std::span(words).subspan(std::min(first, words.size()));
  }
};

/// Returns the position of `word` in a list that is separated by spaces.
std::optional<std::size_t> keyword_index(std::string_view word, std::string_view list) {
  for (std::size_t i = 0; !list.empty(); ++i)
    if (text::iequals(text::take_until(list, ' '), word)) return i;
  return std::nullopt;
}

/// Quotes and shortens the word, because the message becomes an HTTP header.
tl::unexpected<error> bad_word(std::string_view word, std::string_view reason = "is not supported") {
  return troupe::failure(fmt::format("{:?} {}", word.substr(0, 80), reason));
}

corefile_words split_dns_line(std::string_view line, char comment, std::string_view punctuation = {}) {
  corefile_words out;
  bool quoted = false, in_word = false;
  for (std::size_t i = 0; i < line.size() && (quoted || line[i] != comment); ++i) {
    const bool single = punctuation.find(line[i]) != std::string_view::npos;
    if (!quoted && (single || line[i] == ' ' || line[i] == '\t' || line[i] == '\r')) {
      if (single) out.emplace_back(1, line[i]);
      in_word = false;
      continue;
    }
    if (!std::exchange(in_word, true)) out.emplace_back();
    if (line[i] == '"') {
      quoted = !quoted;
      continue;
    }
    if (quoted && line.substr(i, 2) == "\\\"") ++i;
    out.back() += line[i];
  }
  return out;
}

error_or<std::vector<corefile_directive>> read_directives(std::string_view content) {
  constexpr std::size_t depth_max = 8;
  std::vector<corefile_directive> out;
  std::vector<std::vector<corefile_directive>*> open{&out};
  for (std::size_t line = 1; !content.empty(); ++line) {
    bool continues = false;
    for (const auto& word : split_dns_line(text::take_until(content, '\n'), '#')) {
      auto& list = *open.back();
      const bool is_brace = word == "{" || word == "}";
      if (word == "{" && !list.empty() && open.size() < depth_max)
        open.push_back(&list.back().body);
      else if (word == "}" && open.size() > 1)
        open.pop_back();
      else if (is_brace)
        return troupe::failure(fmt::format("unexpected brace in line {}", line));
      else if (continues)
        list.back().words.push_back(word);
      else
        list.push_back({.words = corefile_words(1, word), .line = line});
      continues = !is_brace;
    }
  }
  if (open.size() > 1) return troupe::failure("a closing brace is missing");
  return out;
}

error_or<std::string> zone_name(std::string_view written) {
  auto rest = text::trim(written, ",");
  if (rest.starts_with("dns://")) rest.remove_prefix(6);
  if (rest.ends_with(":53")) rest.remove_suffix(3);
  auto name = text::lower(text::trim(rest, "."));
  if (!name.empty() && !is_dns_name(name)) return bad_word(written, "is not a domain on port 53");
  return name;
}

error_or<corefile_words> zone_names(std::span<const std::string> written, const std::string& otherwise) {
  corefile_words out;
  for (const auto& each : written) {
    const auto name = zone_name(each);
    if (!name) return troupe::failure(name.error());
    out.push_back(*name);
  }
  if (out.empty()) out.push_back(otherwise);
  return out;
}

/// Without arguments, `fallthrough` applies to the root zone.
error_or<corefile_words> fallthrough_zones_of(const corefile_directive& plugin) {
  for (const auto& option : plugin.body)
    if (option.words[0] == "fallthrough") return zone_names(option.from(1), "");
  return corefile_words();
}

/// Accepts seconds, or the units of zone files as in "1h30m".
error_or<> read_dns_seconds(std::string_view written, std::uint32_t& out) {
  constexpr std::uint64_t factors[] = {1, 60, 3600, 86400, 604800};
  std::uint64_t total = 0;
  for (auto rest = written; !rest.empty();) {
    const auto number = text::parse_integer<std::uint32_t>(text::take_while(rest, text::is_digit));
    const auto suffix = text::take_while(rest, text::is_letter);
    const auto unit = keyword_index(suffix.empty() ? "s" : suffix, "s m h d w");
    if (!number || !unit) return bad_word(written, "is not a number of seconds");
    total += *number * factors[*unit];
    if (total > UINT32_MAX) return bad_word(written, "is too large");
  }
  out = static_cast<std::uint32_t>(total);
  return {};
}

std::string absolute_dns_name(std::string_view name, const std::string& origin) {
  if (name == "@") return origin;
  return text::lower(text::trim(name, ".")) + (name.ends_with('.') || origin.empty() ? "" : "." + origin);
}

error_or<dns_type> dns_type_named(std::string_view name) {
  constexpr dns_type types[] = {dns_type::a,   dns_type::aaaa, dns_type::cname,
                                dns_type::ptr, dns_type::txt,  dns_type::any};
  const auto index = keyword_index(name, "A AAAA CNAME PTR TXT ANY");
  if (!index) return bad_word(name, "is not a supported record type");
  return types[*index];
}

/// Skips the owner and the class of a record. Sets `ttl` if the record has one.
std::span<const std::string> type_and_data(const corefile_words& record, std::uint32_t& ttl) {
  auto rest = std::span(record).subspan(1);
  while (!rest.empty() && (text::iequals(rest[0], "IN") || read_dns_seconds(rest[0], ttl)))
    rest = rest.subspan(1);
  return rest;
}

error_or<dns_value> read_dns_value(std::span<const std::string> words, const std::string& origin, std::uint32_t ttl,
                                   bool has_groups) {
  const auto type = dns_type_named(words.empty() ? std::string() : words[0]);
  if (!type) return troupe::failure(type.error());
  if (words.size() != 2) return troupe::failure("a record must have exactly one value");
  const bool is_name = *type == dns_type::cname || *type == dns_type::ptr;
  dns_value out{*type, is_name ? absolute_dns_name(words[1], origin) : words[1], ttl};
  // Each query expands the groups, which can make the value much longer.
  if (out.content.size() > (has_groups ? 255U : 4096U)) return bad_word(words[1], "is too long");
  if (has_groups && out.content.find('{') != std::string::npos) return out;
  if (!is_dns_value(out.type, out.content)) return bad_word(words[1], "is not valid for this record type");
  return out;
}

error_or<dns_value> read_soa_or_ns(std::span<const std::string> words, const std::string& origin, std::uint32_t ttl) {
  const bool is_soa = text::iequals(words[0], "SOA");
  if (words.size() != (is_soa ? 8U : 2U)) return bad_word(words[0], "has the wrong number of values");
  corefile_words fields;
  for (const auto& word : words.subspan(1)) {
    std::uint32_t number = 0;
    if (fields.size() >= 2 && !read_dns_seconds(word, number)) return bad_word(word, "is not a 32-bit number");
    fields.push_back(fields.size() < 2 ? absolute_dns_name(word, origin) : std::to_string(number));
    if (!is_dns_name(fields.back())) return bad_word(word, "is not a DNS name");
  }
  return dns_value{is_soa ? dns_type::soa : dns_type::ns, text::join(fields, " "), ttl};
}

error_or<dns_value> read_template_answer(std::string_view source, std::string_view type,
                                         const std::optional<cel::pattern>& regex) {
  std::string record;
  for (auto begin = source.find("{{"); begin != std::string_view::npos; begin = source.find("{{")) {
    const auto end = source.find("}}", begin);
    if (end == std::string_view::npos) return bad_word(source, "has no closing braces");
    const auto action = text::trim(source.substr(begin + 2, end - begin - 2));
    record += source.substr(0, begin);
    source.remove_prefix(end + 2);
    std::optional<int> group;
    if (regex && action.starts_with(".Group.")) group = regex->group_index(action.substr(7));
    if (regex && action.starts_with("index .Match ")) group = text::parse_integer<int>(action.substr(13));
    if (group)
      record += fmt::format("{{{}}}", *group);
    else if (action == ".Name" && text::trim(record).empty())
      record += '@';
    else if (action == ".Type")
      record += type;
    else if (action == ".Class")
      record += "IN";
    else
      return bad_word(action, "is not supported in an answer");
  }
  const auto words = split_dns_line(record.append(source), ';');
  if (words.empty()) return troupe::failure("the answer is empty");
  auto ttl = coredns_default_ttl;
  const auto rest = type_and_data(words, ttl);
  return read_dns_value(rest, "", ttl, regex.has_value());
}

error_or<> add_zone_record(dns_zone& zone, const std::string& apex, const std::string& origin,
                           const corefile_words& record, std::uint32_t& ttl) {
  const auto owner = absolute_dns_name(record[0], origin);
  const auto rest = type_and_data(record, ttl);
  if (!is_in_domain(owner, apex) || owner.size() > 253) return bad_word(owner, "is not a name in the zone");
  const bool describes_zone = owner == apex && !rest.empty() && keyword_index(rest[0], "SOA NS");
  const auto value = describes_zone ? read_soa_or_ns(rest, origin, ttl) : read_dns_value(rest, origin, ttl, false);
  if (!value) return troupe::failure(value.error());
  zone[owner].push_back(*value);
  for (std::string_view name = owner; name.size() > apex.size(); text::take_until(name, '.'))
    zone.try_emplace(std::string(name));
  return {};
}

bool is_default_root_block(const dns_server_block& block) {
  const auto has_servers = [](const auto& rule) { return !rule.second.addresses.empty(); };
  return block.rewrites.empty() && block.templates.empty() && block.zones.empty() && block.custom.hosts.empty() &&
         block.custom.wildcards.empty() && std::ranges::none_of(block.custom.forwarded, has_servers) &&
         block.hosts_zones == block.hosts_fallthrough_zones;
}

class corefile_parser {
public:
  corefile_parser(const api::json::object& data, std::string_view cluster_domain, std::string_view dns_address)
      : data_(data), cluster_domain_(cluster_domain), dns_address_(dns_address) {}

  corefile parse() {
    // k3s imports the overrides into a block that has `cache 30`.
    if (!data_.contains("Corefile")) ttl_limits_[""] = cluster_dns_ttl;
    for (const auto& entry : data_)
      unused_.emplace(std::string_view(entry.key()));
    // CoreDNS imports files in the order of their names.
    for (const auto& key : corefile_words(unused_.begin(), unused_.end()))
      if (key == "Corefile" || key.ends_with(".server") || key.ends_with(".override")) add_key(key);
    if (is_default_root_block(result_.blocks[""])) result_.blocks.erase("");
    for (const auto& [zone, limit] : ttl_limits_)
      if (result_.blocks.contains(zone)) result_.blocks[zone].ttl_max = limit;
    unused_.erase("NodeHosts");
    unused_.erase("Corefile-backup"); // kubeadm leaves this key after an upgrade.
    for (const auto& key : unused_)
      report(key, 0, troupe::failure("it does not end in .server or .override, and no supported plugin reads it"));
    return std::move(result_);
  }

private:
  void report(std::string_view key, std::size_t line, const error_or<>& outcome) {
    constexpr std::size_t warnings_max = 20;
    auto& all = result_.warnings;
    if (outcome || all.size() > warnings_max) return;
    const auto part = line == 0 ? std::string("this key") : fmt::format("line {}", line);
    auto message = fmt::format("{}: the built-in DNS server ignores {}: {}", key, part, outcome.error());
    if (std::ranges::count(all, message) > 0) return;
    all.push_back(all.size() < warnings_max ? std::move(message) : fmt::format("{}: more warnings are omitted", key));
  }

  /// Blocks and files are parsed once for each of their zones, so the size of the input does not limit the work.
  error_or<> spend(std::size_t bytes) {
    spent_ += bytes;
    if (spent_ > 5 * corefile_bytes_max) return troupe::failure("the configuration is too large");
    return {};
  }

  static std::size_t bytes_of(const corefile_directive& directive) {
    auto bytes = text::join(directive.words, " ").size() + 1;
    for (const auto& each : directive.body)
      bytes += bytes_of(each);
    return bytes;
  }

  error_or<std::string_view> read_file(std::string_view path) {
    const auto key = path.substr(path.rfind('/') + 1);
    // Cluster DNS knows the names of Nodes without k3s's file.
    if (!data_.contains(key) && key != "NodeHosts") return bad_word(path, "is not a key of the ConfigMap");
    unused_.erase(std::string(key));
    const auto content = api::string_at(data_, {key});
    if (const auto spent = spend(content.size()); !spent) return troupe::failure(spent.error());
    constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";
    return content.substr(content.starts_with(byte_order_mark) ? byte_order_mark.size() : 0);
  }

  error_or<cel::pattern> compile(const std::string& source) {
    constexpr std::size_t patterns_max = 200, size_max = 2000;
    if (++patterns_ > patterns_max) return troupe::failure("there are more than 200 regular expressions");
    auto compiled = cel::pattern::compile(source);
    if (!compiled || compiled->size() > size_max) return bad_word(source, "is an invalid or oversized expression");
    return compiled;
  }

  static bool is_custom_import(const corefile_directive& directive) {
    const auto& words = directive.words;
    return words[0] == "import" && (words.back().ends_with("/*.server") || words.back().ends_with("/*.override"));
  }

  void add_key(const std::string& key) {
    key_ = key;
    const auto directives = read_file(key).and_then(read_directives);
    if (!directives) return report(key, 0, troupe::failure(directives.error()));
    if (key.ends_with(".override")) return add_plugins("", *directives);
    for (const auto& server : *directives)
      if (!is_custom_import(server)) report(key, server.line, add_server(server));
  }

  error_or<> add_server(const corefile_directive& server) {
    if (server.body.empty()) return troupe::failure("expected a server block, such as example.com { ... }");
    // Without its view, the block would apply to all clients.
    for (const auto& each : server.body)
      if (each.words[0] == "view") return troupe::failure("a server block with a view is not supported");
    const auto zones = zone_names(server.words, "");
    if (!zones) return troupe::failure(zones.error());
    if (auto spent = spend(zones->size() * bytes_of(server)); !spent) return spent;
    for (const auto& zone : *zones)
      add_plugins(zone, server.body);
    return {};
  }

  void add_plugins(const std::string& zone, const std::vector<corefile_directive>& plugins) {
    zone_ = zone;
    for (const auto& each : plugins)
      report(key_, each.line, add_plugin(each));
  }

  dns_server_block& block() { return result_.blocks[zone_]; }

  error_or<> add_plugin(const corefile_directive& plugin) {
    const auto& name = plugin.words[0];
    if (name == "rewrite") return add_rewrite(plugin);
    if (name == "template") return add_template(plugin);
    if (name == "hosts") return add_hosts(plugin);
    if (name == "file") return add_file(plugin);
    if (name == "forward") return add_forward(plugin);
    if (name == "cache") return add_cache(plugin);
    if (name == "kubernetes") return check_kubernetes(plugin);
    // These are in the default Corefiles, and change no records.
    if (is_custom_import(plugin) || keyword_index(name, "errors health loadbalance loop prometheus ready reload"))
      return {};
    return bad_word(name, "is not a supported plugin; use rewrite, template, hosts, file or forward");
  }

  void report_options_except(const corefile_directive& plugin, std::string_view known) {
    for (const auto& option : plugin.body)
      if (!keyword_index(option.words[0], known)) report(key_, option.line, bad_word(option.words[0]));
  }

  error_or<> add_cache(const corefile_directive& plugin) {
    report_options_except(plugin, "disable");
    if (plugin.words.size() > 2) return troupe::failure("a cache for selected zones is not supported");
    auto& limit = ttl_limits_[zone_];
    limit = coredns_default_ttl;
    return plugin.words.size() == 2 ? read_dns_seconds(plugin.words[1], limit) : error_or<>();
  }

  error_or<> check_kubernetes(const corefile_directive& plugin) {
    result_.blocks.try_emplace(zone_); // The rules of the root block do not apply to this zone.
    const auto is_reverse = [](std::string_view name) { return text::trim(name, ".").ends_with(".arpa"); };
    for (const auto& option : plugin.body) {
      const auto line = text::join(option.words, " ");
      const bool forwards_reverse = line.starts_with("fallthrough ") && std::ranges::all_of(option.from(1), is_reverse);
      if (!forwards_reverse && line != "pods insecure" && line != "ttl 30" && option.words[0] != "upstream")
        report(key_, option.line, bad_word(line));
    }
    // Default Corefiles have this line, whatever the domain of this cluster is.
    if (text::join(plugin.from(1), " ") == "cluster.local in-addr.arpa ip6.arpa") return {};
    auto domain = cluster_domain_;
    for (const auto& each : plugin.from(1)) {
      const auto zone = text::trim(each, ".");
      if (is_reverse(zone)) continue;
      if (domain.empty()) domain = zone;
      if (!text::iequals(zone, domain)) return bad_word(each, "is not the cluster's domain; use rewrite name suffix");
    }
    return {};
  }

  error_or<> add_rewrite(const corefile_directive& plugin) {
    auto words = plugin.words;
    for (const auto& line : plugin.body)
      words.insert(words.end(), line.words.begin(), line.words.end());
    auto rest = std::span(words).subspan(1);
    dns_rewrite rule;
    if (!rest.empty() && keyword_index(rest[0], "stop continue")) {
      rule.stop = text::iequals(rest[0], "stop");
      rest = rest.subspan(1);
    }
    if (rest.size() < 3 || !text::iequals(rest[0], "name"))
      return troupe::failure("only rewrite name FROM TO is supported");
    if (rest.size() > 3) {
      const auto kind = keyword_index(rest[1], "exact prefix suffix substring regex");
      if (!kind) return bad_word(rest[1], "is not exact, prefix, suffix, substring or regex");
      rule.kind = static_cast<dns_rewrite::match>(*kind);
      rest = rest.subspan(1);
    }
    if (rest.size() > 3 && rest[3] != "answer") return bad_word(rest[3]);
    if (std::ranges::count(rest.subspan(3), std::string("value")) > 0) return bad_word("answer value");
    if (rest[2].size() > 254) return bad_word(rest[2], "is too long");
    const auto dotted = [](const std::string& name) { return text::lower(name) + (name.ends_with('.') ? "" : "."); };
    rule.to = dotted(rest[2]);
    if (rule.kind == dns_rewrite::match::regex) {
      const auto regex = compile(rest[1]);
      if (!regex) return troupe::failure(regex.error());
      rule.regex = *regex;
    } else {
      if (const auto names = zone_names(rest.subspan(1, 2), ""); !names) return troupe::failure(names.error());
      rule.from = dotted(rest[1]);
    }
    block().rewrites.push_back(std::move(rule));
    return {};
  }

  error_or<> add_template(const corefile_directive& plugin) {
    if (plugin.words.size() < 3 || !keyword_index(plugin.words[1], "IN ANY"))
      return troupe::failure("expected template IN TYPE");
    const auto type = dns_type_named(plugin.words[2]);
    const auto zones = zone_names(plugin.from(3), zone_);
    if (!type || !zones) return troupe::failure(type ? zones.error() : type.error());
    report_options_except(plugin, "match answer rcode fallthrough upstream");
    const auto fallthrough = fallthrough_zones_of(plugin);
    if (!fallthrough) return troupe::failure(fallthrough.error());
    dns_template common{.type = *type, .zones = *zones, .fallthrough_zones = *fallthrough};
    corefile_words matches, answers;
    for (const auto& option : plugin.body) {
      const auto& name = option.words[0];
      if (name == "match") matches.insert(matches.end(), option.words.begin() + 1, option.words.end());
      if (name == "answer") answers.insert(answers.end(), option.words.begin() + 1, option.words.end());
      if (name != "rcode") continue;
      constexpr dns_outcome outcomes[] = {dns_outcome::found, dns_outcome::no_name, dns_outcome::failed,
                                          dns_outcome::refused};
      const auto code = keyword_index(option.words.back(), "NOERROR NXDOMAIN SERVFAIL REFUSED");
      if (!code) return bad_word(option.words.back());
      common.outcome = outcomes[*code];
    }
    if (answers.size() > 32) return troupe::failure("a template can have at most 32 answers");
    if (auto spent = spend(matches.size() * bytes_of(plugin)); !spent) return spent;
    // Each expression numbers its groups differently, so it gets a template of its own.
    std::vector<dns_template> rules(std::max<std::size_t>(matches.size(), 1), common);
    for (std::size_t i = 0; i < matches.size(); ++i) {
      const auto regex = compile(matches[i]);
      if (!regex) return troupe::failure(regex.error());
      rules[i].regex = *regex;
    }
    for (auto& rule : rules)
      for (const auto& answer : answers) {
        const auto value = read_template_answer(answer, plugin.words[2], rule.regex);
        if (!value) return troupe::failure(value.error());
        rule.answers.push_back(*value);
      }
    block().templates.insert(block().templates.end(), rules.begin(), rules.end());
    return {};
  }

  error_or<> add_host(const corefile_words& words, const corefile_words& zones) {
    if (words.empty()) return {};
    const auto address = parse_any_ip(words[0]);
    if (!address || words.size() < 2) return bad_word(words[0], "is not an IP address followed by names");
    if (auto spent = spend(words.size() * zones.size()); !spent) return spent;
    error_or<> out;
    for (const auto& written : std::span(words).subspan(1)) {
      const auto name = with_wildcard_labels(absolute_dns_name(written, ""));
      if (!is_dns_name(name))
        out = bad_word(written, "is not a DNS name");
      else if (std::ranges::any_of(zones, [&](const auto& zone) { return is_in_domain(name, zone); }))
        block().custom.add_host(name, *address);
    }
    return out;
  }

  error_or<> add_hosts(const corefile_directive& plugin) {
    const auto zones = zone_names(plugin.from(2), zone_);
    if (!zones) return troupe::failure(zones.error());
    const auto fallthrough = fallthrough_zones_of(plugin);
    if (!fallthrough) return troupe::failure(fallthrough.error());
    bool has_entries = false;
    for (const auto& option : plugin.body) {
      if (option.words[0] == "ttl") report(key_, option.line, read_dns_seconds(option.words.back(), block().hosts_ttl));
      if (keyword_index(option.words[0], "fallthrough ttl reload")) continue;
      has_entries = true;
      report(key_, option.line, add_host(option.words, *zones));
    }
    if (plugin.words.size() > 1) {
      const auto content = read_file(plugin.words[1]);
      // Users name a file that does not exist only to be able to list zones after it.
      if (!content && !has_entries) return troupe::failure(content.error());
      const auto key = plugin.words[1].substr(plugin.words[1].rfind('/') + 1);
      std::size_t number = 0;
      for (const auto line : text::split(content.value_or(""), '\n'))
        report(key, ++number, add_host(split_dns_line(line, '#'), *zones));
    }
    std::ranges::copy(*zones, std::back_inserter(block().hosts_zones));
    std::ranges::copy(*fallthrough, std::back_inserter(block().hosts_fallthrough_zones));
    return {};
  }

  dns_zone read_zone(std::string_view key, std::string_view content, const std::string& apex) {
    dns_zone zone;
    zone.try_emplace(apex);
    std::string origin = apex, owner = "@";
    corefile_words record;
    // Without $TTL, a record inherits the TTL of the previous one.
    std::optional<std::uint32_t> zone_ttl;
    auto ttl = coredns_default_ttl;
    bool continues = false;
    std::size_t number = 0;
    for (const auto line : text::split(content, '\n')) {
      ++number;
      if (!continues) record.assign(line.starts_with(' ') || line.starts_with('\t') ? 1 : 0, owner);
      for (const auto& word : split_dns_line(line, ';', "()")) {
        if (word == "(" || word == ")")
          continues = word == "(";
        else
          record.push_back(word);
      }
      if (continues || record.size() < 2) continue;
      ttl = zone_ttl.value_or(ttl);
      if (text::iequals(record[0], "$TTL")) {
        report(key, number, read_dns_seconds(record[1], ttl));
        zone_ttl = ttl;
        continue;
      }
      if (text::iequals(record[0], "$ORIGIN")) {
        origin = absolute_dns_name(record[1], origin).substr(0, 254);
        continue;
      }
      owner = absolute_dns_name(record[0], origin).substr(0, 254) + ".";
      report(key, number, add_zone_record(zone, apex, origin, record, ttl));
    }
    if (continues) report(key, number, troupe::failure("a closing parenthesis is missing"));
    return zone;
  }

  error_or<> add_file(const corefile_directive& plugin) {
    if (plugin.words.size() < 2) return troupe::failure("expected file PATH");
    const auto zones = zone_names(plugin.from(2), zone_);
    if (!zones) return troupe::failure(zones.error());
    report_options_except(plugin, "reload upstream");
    const std::string_view path = plugin.words[1];
    for (const auto& apex : *zones) {
      const auto content = read_file(path);
      if (!content) return troupe::failure(content.error());
      block().zones[apex] = read_zone(path.substr(path.rfind('/') + 1), *content, apex);
    }
    return {};
  }

  error_or<> add_forward(const corefile_directive& plugin) {
    if (plugin.words.size() < 3) return troupe::failure("expected forward DOMAIN SERVER");
    const auto domain = zone_name(plugin.words[1]);
    if (!domain) return troupe::failure(domain.error());
    name_servers servers;
    bool uses_default = false;
    for (std::string_view server : plugin.from(2)) {
      if (server.starts_with("dns://")) server.remove_prefix(6);
      if (!parse_any_ip(server) && server.ends_with(":53"))
        server = text::trim(server.substr(0, server.size() - 3), "[]");
      uses_default = uses_default || server == "/etc/resolv.conf";
      // These addresses lead back to CoreDNS itself. The last two are its defaults in k3s and kind.
      if (server == "/etc/resolv.conf" || server == dns_address_ ||
          keyword_index(server, "127.0.0.1 ::1 10.43.0.10 10.96.0.10"))
        continue;
      if (auto added = servers.add(server, dns_address_); !added) return added;
      if (narrowed(servers.addresses.back()).loopback()) return bad_word(server, "is an address in the CoreDNS pod");
    }
    if (uses_default && !servers.addresses.empty())
      return troupe::failure("list either /etc/resolv.conf or addresses, not both");
    report_options_except(plugin, "except max_concurrent policy");
    for (const auto& option : plugin.body)
      if (option.words[0] == "policy" && option.words.back() != "sequential")
        report(key_, option.line, bad_word(option.words.back(), "is not supported; servers are tried in order"));
    block().forwards = true;
    auto& forwarded = block().custom.forwarded;
    if ((uses_default || !servers.addresses.empty()) && forwarded[*domain].addresses.empty())
      forwarded[*domain] = servers;
    for (const auto& option : plugin.body)
      if (option.words[0] == "except")
        for (const auto& each : option.from(1))
          forwarded.try_emplace(absolute_dns_name(each, ""));
    return {};
  }

  const api::json::object& data_;
  std::string_view cluster_domain_, dns_address_;
  std::set<std::string> unused_;
  /// By zone. A cache alone must not create a block, because a block without records fails every query.
  std::map<std::string, std::uint32_t> ttl_limits_;
  std::string key_, zone_;
  std::size_t spent_ = 0, patterns_ = 0;
  corefile result_;
};

} // namespace

corefile parse_corefile(const api::json::object& data, std::string_view cluster_domain, std::string_view dns_address) {
  if (api::json::serialize(data).size() <= corefile_bytes_max)
    return corefile_parser(data, cluster_domain, dns_address).parse();
  corefile out;
  out.warnings.emplace_back(
      "data: the built-in DNS server keeps its settings, because the data is larger than 100 KiB");
  return out;
}

} // namespace troupe::policies::services
