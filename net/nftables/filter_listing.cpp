#include "net/nftables/filter_listing.hpp"
#include "net/nftables/family.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <charconv>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::net::nftables {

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
