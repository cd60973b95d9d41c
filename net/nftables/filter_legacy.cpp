#include "net/nftables/filter_legacy.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::net::nftables {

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

} // namespace troupe::net::nftables
