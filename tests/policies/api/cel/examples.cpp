#include "tests/policies/api/cel/examples.hpp"
#include <boost/json.hpp>
#include <gtest/gtest.h>

namespace troupe::policies::cel::examples {

std::span<const variable> variables() {
  static const auto port = object_type("Port", {{"name", string_type(20)}, {"port-number", int_type()}});
  static const auto spec = object_type("Spec", {{"name", string_type(100)},
                                                {"text", string_type()},
                                                {"replicas", int_type()},
                                                {"ratio", double_type()},
                                                {"namespace", string_type()},
                                                {"a-b.c/d", int_type()},
                                                {"nothing", string_type()},
                                                {"wrong", int_type()},
                                                {"since", timestamp_type()},
                                                {"day", date_type()},
                                                {"period", duration_type()},
                                                {"data", bytes_type()},
                                                {"numbers", list_of(int_type(), 10)},
                                                {"tags", list_of(string_type(30), 5, list_type::set)},
                                                {"ports", list_of(port, 8, list_type::map, {"port-number"})},
                                                {"labels", map_of(string_type(), string_type(50), 4)}});
  static const variable all[] = {
      {"self", spec}, {"oldSelf", spec}, {"anything", dyn_type()}, {"absent", optional_of(int_type())}};
  return all;
}

program compiled(std::string_view expression) {
  const auto made = compile(expression, variables());
  if (!made) throw std::runtime_error(made.error().message());
  return *made;
}

result evaluated(const program& expression, std::uint64_t cost_limit) {
  static const auto self = boost::json::parse(R"({
    "name": "web", "replicas": 3, "ratio": 2, "namespace": "shop", "a-b.c/d": 7, "nothing": null, "wrong": "x",
    "since": "2024-02-29T13:14:15.5+01:00", "day": "2024-03-01", "period": "2 days", "data": "aGk=",
    "numbers": [3, 1, 2], "tags": ["a", "b"], "labels": {"app": "web", "tier": "front"},
    "ports": [{"name": "http", "port-number": 80}, {"name": "https", "port-number": 443}]})");
  static const auto old_self = boost::json::parse(R"({
    "name": "web", "numbers": [1, 2, 3], "tags": ["b", "a"], "labels": {"tier": "front", "app": "web"},
    "ports": [{"name": "https", "port-number": 443}, {"name": "http", "port-number": 80}]})");
  static const auto anything = boost::json::parse(R"({"n": 1, "s": "x", "none": null, "list": [1, "a", 2.5]})");
  const binding bindings[] = {{"self", &self}, {"oldSelf", &old_self}, {"anything", &anything}, {"absent"}};
  return evaluate(expression, bindings, cost_limit);
}

std::string outcome_of(std::string_view expression, const options& how) {
  const auto made = compile(expression, variables(), how);
  if (!made) return made.error().message().substr(0, made.error().message().find('\n')).substr(sizeof "ERROR: <input>");
  const auto found = evaluated(*made);
  return found.ok() ? boost::json::serialize(found.value) : found.error;
}

void expect_outcomes(std::initializer_list<example> all, const options& how) {
  for (const auto& [expression, outcome] : all)
    EXPECT_EQ(outcome_of(expression, how), outcome) << expression.substr(0, 200);
}

void expect_true(std::initializer_list<std::string_view> expressions) {
  for (const auto expression : expressions)
    expect_outcomes({{expression, "true"}});
}

std::string repeated(std::string_view text, int count) {
  std::string out;
  while (count-- > 0)
    out += text;
  return out;
}

} // namespace troupe::policies::cel::examples
