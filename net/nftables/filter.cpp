#include "net/nftables/filter.hpp"
#include "policies/text/address.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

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

} // namespace troupe::net::nftables
