#include "net/nftables/filter.hpp"
#include "net/nftables/ruleset.hpp"
#include "policies/text/address.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <charconv>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::net::nftables {

namespace {

constexpr int depth_max = 16; ///< the kernel's own limit of jumps

bool refuses_the_rest(const filter_chains& all, const filter_rule& r, int depth);

/// Whether a chain refuses every packet about which no rule with a condition has decided.
bool refuses_the_rest(const filter_chains& all, std::string_view chain, int depth) {
  auto found = all.find(chain);
  if (found == all.end() || depth > depth_max) return false;
  for (auto& r : found->second.rules) {
    if (r.what == verdict::leave || (r.always && r.what == verdict::accept)) return false;
    if (refuses_the_rest(all, r, depth)) return true;
    if (r.always && r.what == verdict::go) return false;
  }
  return false;
}

bool refuses_the_rest(const filter_chains& all, const filter_rule& r, int depth) {
  if (!r.always || r.ours) return false;
  if (r.what == verdict::jump || r.what == verdict::go) return refuses_the_rest(all, r.target, depth + 1);
  return r.what == verdict::refuse;
}

/// "established,new" and "{ new, invalid }" have the member "new".
bool has_member(std::string_view word, const std::vector<std::string_view>& members) {
  if (members.empty()) return true;
  while (!word.empty())
    if (std::ranges::find(members, text::take_until(word, ',')) != members.end()) return true;
  return false;
}

/// How many words from `at` on the pattern covers; 0: it does not match.
std::size_t match(const std::vector<std::string>& words, std::size_t at, const word_pattern& pattern,
                  const std::vector<std::string_view>& members) {
  auto begin = at;
  for (auto wanted : pattern) {
    if (at >= words.size()) return 0;
    if (wanted == "{}") {
      bool set = words[at] == "{", found = !set && has_member(words[at], members);
      while (set && ++at < words.size() && words[at] != "}")
        found = found || has_member(words[at], members);
      if (!found || at >= words.size()) return 0;
    } else if (wanted != "*" && words[at] != wanted) {
      return 0;
    }
    ++at;
  }
  return at - begin;
}

} // namespace

passage passage_for(std::string_view table_family, const passage& p) {
  if (table_family == "inet") return p;
  const auto family = table_family == "ip6" ? text::ip_family::ipv6 : text::ip_family::ipv4;
  return {policies::services::item_for(family, p.pods), policies::services::item_for(family, p.services), p.api_port};
}

std::vector<accepted> accepted_at(std::string_view hook, const passage& p) {
  std::vector<accepted> out;
  for (const auto family : policies::services::families_in(p.pods)) {
    const auto pods = policies::services::item_for(family, p.pods);
    if (hook == "forward") out.push_back({pods, "", 0});
    if (hook == "forward" || hook == "output") out.push_back({"", pods, 0});
    if (hook == "input") out.push_back({pods, policies::services::item_for(family, p.services), 0});
    if (hook == "input" && p.api_port != 0) out.push_back({pods, "", p.api_port});
  }
  return out;
}

filter_fix fix_filter(const filter_chains& all, const filter_chain& chain, const std::vector<std::string>& wanted) {
  auto& rules = chain.rules;
  auto end = std::find_if(rules.begin(), rules.end(), [&](auto& r) {
    return refuses_the_rest(all, r, 0) || (r.always && !r.ours && r.what == verdict::accept);
  });
  bool closed = end == rules.end() ? chain.drops : end->what != verdict::accept;
  filter_fix out;
  auto missing = closed ? wanted : std::vector<std::string>{};
  for (auto at = rules.begin(); at != rules.end(); ++at) {
    if (!at->ours) continue;
    auto found = std::find(missing.begin(), missing.end(), at->text);
    // Behind the end it does nothing.
    if (found != missing.end() && at < end)
      missing.erase(found);
    else
      out.removed.push_back(at->place);
  }
  out.added = std::move(missing);
  if (!out.added.empty() && end != rules.end()) out.before = end->place;
  return out;
}

std::vector<std::string> words_of(std::string_view rule) {
  std::vector<std::string> out;
  std::string word;
  bool quoted = false, any = false;
  for (char c : rule) {
    if (c == '"') {
      quoted = !quoted;
      any = true;
    } else if (!quoted && (c == ' ' || c == '\t')) {
      if (any) out.push_back(std::move(word));
      word.clear();
      any = false;
    } else {
      word += c;
      any = true;
    }
  }
  if (any) out.push_back(std::move(word));
  return out;
}

void remove_patterns(std::vector<std::string>& words, const std::vector<word_pattern>& patterns,
                     const std::vector<std::string_view>& members) {
  for (std::size_t at = 0; at < words.size();) {
    std::size_t covered = 0;
    for (auto& p : patterns)
      covered = std::max(covered, match(words, at, p, members));
    if (covered == 0)
      ++at;
    else
      words.erase(words.begin() + static_cast<std::ptrdiff_t>(at),
                  words.begin() + static_cast<std::ptrdiff_t>(at + covered));
  }
}

namespace {

const std::vector<word_pattern> broad_options{
    {"-m", "limit"},   {"--limit", "*"},  {"--limit-burst", "*"},    {"-m", "tcp"},       {"-m", "udp"},
    {"!", "-i", "lo"}, {"-m", "pkttype"}, {"--pkt-type", "unicast"}, {"-m", "conntrack"}, {"-m", "state"}};
const std::vector<word_pattern> broad_option_sets{{"-p", "{}"}, {"--ctstate", "{}"}, {"--state", "{}"}};

verdict target_verdict(std::string_view target) {
  if (target == "ACCEPT") return verdict::accept;
  if (target == "DROP" || target == "REJECT") return verdict::refuse;
  return target == "RETURN" ? verdict::leave : verdict::jump;
}

filter_rule parse_options(std::vector<std::string> words, std::string_view comment) {
  filter_rule out;
  auto remark = std::find(words.begin(), words.end(), "--comment");
  out.ours = remark != words.end() && remark + 1 != words.end() && *(remark + 1) == comment;
  remove_patterns(words, {{"-m", "comment"}, {"--comment", "*"}});
  out.text = fmt::format("{}", fmt::join(words, " "));
  auto decides = std::find_if(words.begin(), words.end(), [](auto& w) { return w == "-j" || w == "-g"; });
  if (decides == words.end() || decides + 1 == words.end()) return out;
  out.target = *(decides + 1);
  out.what = *decides == "-g" ? verdict::go : target_verdict(out.target);
  words.erase(decides, words.end());
  if (out.what != verdict::accept && out.what != verdict::leave) {
    remove_patterns(words, broad_options);
    remove_patterns(words, broad_option_sets, {"tcp", "udp", "NEW"});
  }
  out.always = words.empty();
  return out;
}

std::string options_of(const accepted& a) {
  std::string out;
  if (!a.from.empty()) out += fmt::format("-s {} ", a.from);
  if (!a.to.empty()) out += fmt::format("-d {} ", a.to);
  if (a.port != 0) out += fmt::format("-p tcp -m tcp --dport {} ", a.port);
  return out + "-j ACCEPT";
}

} // namespace

filter_chains parse_legacy_filter(std::string_view listing, std::string_view comment) {
  filter_chains out;
  while (!listing.empty()) {
    auto line = text::take_until(listing, '\n');
    auto words = words_of(line);
    if (words.size() < 2) continue;
    auto& chain = out[words[1]];
    if (words[0] == "-P") {
      chain.hook = text::lower(words[1]);
      chain.drops = words.back() == "DROP";
    } else if (words[0] == "-A") {
      chain.rules.push_back(parse_options({words.begin() + 2, words.end()}, comment));
      chain.rules.back().place = chain.rules.size();
    }
  }
  return out;
}

std::string fix_legacy_filter(const filter_chains& chains, const passage& p, std::string_view comment) {
  std::string out;
  for (auto& [name, chain] : chains) {
    if (chain.hook.empty()) continue;
    std::vector<std::string> wanted;
    for (auto& a : accepted_at(chain.hook, p))
      wanted.push_back(options_of(a));
    auto fix = fix_filter(chains, chain, wanted);
    // Numbers change with each command: from the last rule to the first, and what comes after what goes.
    for (auto at = fix.removed.rbegin(); at != fix.removed.rend(); ++at)
      out += fmt::format("-D {} {}\n", name, *at);
    auto gone = std::count_if(fix.removed.begin(), fix.removed.end(), [&](auto n) { return n < fix.before; });
    auto before = fix.before - static_cast<std::uint64_t>(gone);
    for (auto& text : fix.added) {
      auto conditions = text.substr(0, text.rfind("-j "));
      auto where = fix.before == 0 ? fmt::format("-A {}", name) : fmt::format("-I {} {}", name, before++);
      out += fmt::format("{} {}-m comment --comment {} -j ACCEPT\n", where, conditions, comment);
    }
  }
  return out.empty() ? out : "*filter\n" + out + "COMMIT\n";
}

namespace {

constexpr std::string_view handle_mark = " # handle ";
/// What a rule does beside its verdict.
const std::vector<word_pattern> remarks{{"counter", "packets", "*", "bytes", "*"},
                                        {"counter"},
                                        {"comment", "*"},
                                        {"log", "prefix", "*"},
                                        {"log"},
                                        {"level", "*"},
                                        {"group", "*"},
                                        {"flags", "all"}};
/// Conditions that hold for most packets of pods: a refusal with no others is one of the rest.
const std::vector<word_pattern> broad{
    {"meta", "pkttype", "host"}, {"pkttype", "host"},     {"limit", "rate", "*"}, {"limit", "rate", "over", "*"},
    {"burst", "*", "packets"},   {"iifname", "!=", "lo"}, {"iif", "!=", "lo"},    {"meta", "nfproto", "ipv4"}};
const std::vector<word_pattern> broad_sets{{"meta", "l4proto", "{}"}, {"ip", "protocol", "{}"}, {"ct", "state", "{}"}};

verdict verdict_of(std::string_view word) {
  if (word == "accept") return verdict::accept;
  if (word == "drop" || word == "reject") return verdict::refuse;
  if (word == "jump") return verdict::jump;
  if (word == "goto") return verdict::go;
  if (word == "return") return verdict::leave;
  return verdict::none;
}

std::string_view line_of(std::string_view& text) {
  auto line = text::take_until(text, '\n');
  line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
  return line;
}

filter_rule parse_rule(std::string_view line, std::string_view comment) {
  filter_rule out;
  auto at = line.rfind(handle_mark);
  std::from_chars(line.data() + at + handle_mark.size(), line.data() + line.size(), out.place);
  auto words = words_of(line.substr(0, at));
  out.ours = words.size() > 1 && words[words.size() - 2] == "comment" && words.back() == comment;
  remove_patterns(words, remarks);
  out.text = fmt::format("{}", fmt::join(words, " "));
  // What this nft cannot translate back: xt target "REJECT".
  for (auto [target, word] : {std::pair{"REJECT", "reject"}, {"DROP", "drop"}, {"ACCEPT", "accept"}})
    if (words.size() > 2 && words[words.size() - 2] == "target" && words.back() == target) words.back() = word;
  remove_patterns(words, {{"xt", "target"}});
  auto decides = std::find_if(words.begin(), words.end(), [](auto& w) { return verdict_of(w) != verdict::none; });
  if (decides == words.end()) return out;
  out.what = verdict_of(*decides);
  if ((out.what == verdict::jump || out.what == verdict::go) && decides + 1 != words.end()) out.target = *(decides + 1);
  words.erase(decides, words.end());
  if (out.what != verdict::accept && out.what != verdict::leave) {
    remove_patterns(words, broad);
    remove_patterns(words, broad_sets, {"tcp", "udp", "new"});
  }
  out.always = words.empty();
  return out;
}

std::string text_of(const accepted& a) {
  std::string out;
  if (!a.from.empty()) out += fmt::format("{} saddr {} ", keyword_of(text::family_of(a.from)), a.from);
  if (!a.to.empty()) out += fmt::format("{} daddr {} ", keyword_of(text::family_of(a.to)), a.to);
  if (a.port != 0) out += fmt::format("tcp dport {} ", a.port);
  return out + "accept";
}

} // namespace

std::vector<filter_table> parse_filter_tables(std::string_view listing, std::string_view comment) {
  std::vector<filter_table> out;
  bool wanted = false;
  filter_chain* now = nullptr;
  while (!listing.empty()) {
    auto line = line_of(listing);
    if (line.starts_with("table ")) {
      auto words = words_of(line);
      wanted = (words[1] == "ip" || words[1] == "ip6" || words[1] == "inet") && !words[2].starts_with("troupe");
      if (wanted) out.push_back({words[1], words[2], {}});
    } else if (wanted && line.starts_with("chain ")) {
      now = &out.back().chains[words_of(line)[1]];
    } else if (line.starts_with("}")) {
      now = nullptr;
    } else if (now && line.starts_with("type ")) {
      auto words = words_of(line);
      if (words.size() > 3 && words[1] == "filter") now->hook = words[3];
      now->drops = line.find("policy drop") != line.npos;
    } else if (now && line.find(handle_mark) != line.npos) {
      now->rules.push_back(parse_rule(line, comment));
    }
  }
  return out;
}

std::string fix_filter_table(const filter_table& table, const passage& p, std::string_view comment) {
  std::string out;
  for (auto& [name, chain] : table.chains) {
    if (chain.hook.empty()) continue;
    std::vector<std::string> wanted;
    for (auto& a : accepted_at(chain.hook, passage_for(table.family, p)))
      wanted.push_back(text_of(a));
    auto fix = fix_filter(table.chains, chain, wanted);
    auto place = fmt::format("{} {} {}", table.family, table.name, name);
    for (auto& text : fix.added) {
      auto conditions = text.substr(0, text.rfind(' '));
      auto where = fix.before == 0 ? fmt::format("add rule {}", place)
                                   : fmt::format("insert rule {} handle {}", place, fix.before);
      out += fmt::format("{} {} counter accept comment \"{}\"\n", where, conditions, comment);
    }
    for (auto handle : fix.removed)
      out += fmt::format("delete rule {} handle {}\n", place, handle);
  }
  return out;
}

} // namespace troupe::net::nftables
