#include "policies/store/interface/quorum.hpp"
#include <fmt/format.h>

namespace troupe::policies::cluster {

namespace {

std::string listed(const std::vector<seen_voter>& all, const char* last) {
  std::string out;
  for (std::size_t i = 0; i < all.size(); ++i)
    out += (i == 0 ? "" : i + 1 == all.size() ? last : ", ") + all[i].name;
  return out;
}

std::string advise(const quorum& q, const std::string& own) {
  const bool one = q.away.size() == 1;
  auto there = fmt::format("{} of {} voters are reachable, and quorum requires {}", q.present, q.voters, q.needed);
  if (q.lost())
    return fmt::format("{}: nothing can be written until {} is back. Start troupe there. Only if {} permanently lost: "
                       "run 'troupe down' on {} and then 'troupe store recover', which makes it the only voter",
                       there, listed(q.away, " or "), one ? "it is" : "they are", own);
  auto more = q.present == q.needed ? ", so the store stops when one more is lost" : "";
  return fmt::format("{}{}. Start troupe on {} again, or remove {} with 'troupe node remove {}'", there, more,
                     listed(q.away, " and "), one ? "it" : "them", q.away.front().name);
}

} // namespace

quorum count_quorum(const std::vector<seen_voter>& voters, const std::string& own) {
  quorum out;
  out.voters = voters.size();
  out.needed = voters.size() / 2 + 1;
  for (auto& v : voters)
    if (v.away_since != 0) out.away.push_back(v);
  out.present = out.voters - out.away.size();
  if (!out.away.empty()) out.advice = advise(out, own);
  return out;
}

} // namespace troupe::policies::cluster
