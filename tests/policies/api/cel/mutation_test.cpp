#include "policies/api/cel/text.hpp"
#include "tests/policies/api/cel/examples.hpp"
#include <gtest/gtest.h>
#include <random>

namespace troupe::policies::cel::examples {

namespace {

constexpr std::string_view originals[] = {
    "self.ports.all(p, has(p.name) ? p.name.matches('^[a-z]+$') : p.port__dash__number in [80, 443])",
    "self.labels.transformMapEntry(k, v, {v: [k, r'\\d', '\\u00e9']}).exists_one(k, size(k) > 0x3)",
    "self.?text.orValue('a,b').split(',', 2).map(s, s.substring(0, 1).replace('', 'x').trim()).join('-')",
    "[?absent, 1].sum() * -2 % 3 <= 1.5e0 || !(anything.list[2] / 0.0 != dyn(1u)) && b'\\xff' < self.data",
    "self.since + duration('1h2.5s') > timestamp('2024-01-01T00:00:00+01:00') && self.day.getHours('-02:30') > 0",
    "cidr('10.0.0.0/8').containsIP('::1') || url('https://a:1/b?c=%41').getQuery()['c'].first().hasValue()",
    "'%s %.2f %x'.format([self.ports + oldSelf.ports, quantity('1.5Gi').asApproximateFloat(), 'é']).findAll('.*')",
    "[[2, 1], []].flatten().sortBy(n, -n).slice(0, 1)[0] == semver('v1.2.3-a.1', true).major()",
};
constexpr std::string_view insertions[] = {
    "(",    ")",  "[",  "]",        "{",    "}",   ".",    "?",    ":", ",",
    "'",    "\"", "\\", "-",        "!",    "\n",  "é",    "\xff", "0", "9223372036854775807",
    "null", "[]", "{}", "anything", "dyn(", " + ", " == ", "%",    "//"};

std::string mutated(std::mt19937_64& chance) {
  std::string text(originals[chance() % std::size(originals)]);
  for (auto changes = 1 + chance() % 2; changes > 0; --changes) {
    const auto at = chance() % (text.size() + 1), length = 1 + chance() % 8;
    const auto other = originals[chance() % std::size(originals)];
    switch (chance() % 4) {
    case 0:
      text.erase(at, length);
      break;
    case 1:
      text.insert(at, text.substr(at, length));
      break;
    case 2:
      text.insert(at, other.substr(chance() % other.size(), length));
      break;
    default:
      text.insert(at, insertions[chance() % std::size(insertions)]);
    }
  }
  return text;
}

/// Whether it compiles.
bool expect_an_answer(const std::string& source, bool check_types) {
  const auto made = compile(source, variables(), {.check_types = check_types});
  if (!made) {
    EXPECT_TRUE(made.error().message().starts_with("ERROR: <input>:") && is_utf8(made.error().message()))
        << made.error();
    return false;
  }
  const auto found = evaluated(*made, 10'000);
  EXPECT_EQ(found.ok(), found.error.empty());
  const auto promised = made->result_type().kind;
  EXPECT_TRUE(!found.ok() || promised == kind::dyn || promised == found.kind);
  return true;
}

} // namespace

/// TROUPE_SEED=n replays one seed; TROUPE_SEEDS=n sets how many are tried.
TEST(cel_mutation, any_text_gets_a_message_or_a_value_of_the_promised_type) {
  for (const auto original : originals)
    ASSERT_TRUE(evaluated(compiled(original)).ok()) << original;
  const char *seed = std::getenv("TROUPE_SEED"), *seeds = std::getenv("TROUPE_SEEDS");
  const auto first = seed ? std::strtoull(seed, nullptr, 10) : 1;
  const auto last = seed ? first : seeds ? std::strtoull(seeds, nullptr, 10) : 2000;
  std::uint64_t accepted = 0;
  for (auto n = first; n <= last && !HasFailure(); ++n) {
    std::mt19937_64 chance(n);
    const auto source = mutated(chance);
    SCOPED_TRACE("TROUPE_SEED=" + std::to_string(n) + ": " + source);
    accepted += expect_an_answer(source, true);
    expect_an_answer(source, false);
  }
  EXPECT_GE(accepted, (last - first) / 100);
}

} // namespace troupe::policies::cel::examples
