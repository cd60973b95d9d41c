#include "policies/api/cli/jsonpath.hpp"
#include "tools/kubectl/verbs.hpp"
#include <algorithm>
#include <thread>

namespace troupe::tools::kubectl {

namespace {

using object_test = std::function<bool(view)>;

object_test condition_test(const std::string& condition) {
  return [type = lower(cut(condition, "=").first),
          status = lower(or_else(cut(condition, "=").second, "true"))](view object) {
    for (const auto each : object["status.conditions"].items()) {
      const auto generation = object["metadata.generation"].number();
      const auto observed = each["observedGeneration"].number(object["status.observedGeneration"].number(generation));
      if (lower(each["type"].text()) == type) return observed >= generation && lower(each["status"].text()) == status;
    }
    return false;
  };
}

object_test path_test(const std::string& expression) {
  // The "==" of a filter belongs to the path.
  const auto brackets_end =
      expression.find_last_of("]}", expression.starts_with('{') ? expression.find('}') : expression.npos);
  const auto equals = expression.find('=', brackets_end == expression.npos ? 0 : brackets_end);
  const auto path = expression.substr(0, equals);
  auto value = equals == expression.npos ? "" : expression.substr(equals + 1);
  if (equals != expression.npos && value.empty())
    fail("jsonpath wait has to have a value after equal sign, like --for=jsonpath='{{.status.readyReplicas}}'=3");
  if (value.size() > 1 && (value[0] == '\'' || value[0] == '"') && value.back() == value[0])
    value = value.substr(1, value.size() - 2);
  return [=](view object) {
    std::vector<view> found;
    try {
      found = find_by_path(object, path);
    } catch (const failure& why) {
      if (!has(why.message, "out of bounds")) throw; // The list may yet grow.
    }
    if (equals == std::string::npos || found.empty()) return !found.empty();
    if (found.size() > 1) fail("given jsonpath expression matches more than one value");
    if (found[0].value().is_structured()) fail("jsonpath leads to a nested object or list which is not supported");
    return trim(found[0].text()) == trim(value);
  };
}

object_test test_of(const std::string& wanted) {
  const auto [kind, rest] = cut(wanted, "=");
  if (lower(wanted) == "create") return [](view) { return true; };
  if (lower(kind) == "condition") return condition_test(rest);
  if (kind == "jsonpath") return path_test(rest);
  if (lower(wanted) != "delete") fail("unrecognized condition: {}", quote(wanted));
  return nullptr;
}

void run_wait(session& s) {
  printer out(s);
  auto conditions = s.flags.all("for");
  if (conditions.empty()) conditions.emplace_back();
  std::vector<object_test> tests;
  for (auto& each : conditions) {
    tests.push_back(test_of(each));
    each = lower(each);
  }
  const bool deletion = contains(conditions, "delete");
  const auto limit = s.flags.duration("timeout", 30s);
  const auto until = in(limit < 0ms ? 24h * 7 : std::max(limit, 1ms));
  auto items = live_items(s, s.flags.operands);
  const auto only_missing = [&] {
    return std::all_of(s.failures.begin(), s.failures.end(), [](auto& why) { return why.not_found(); });
  };
  while (contains(conditions, "create") && (items.empty() || !s.failures.empty()) && only_missing()) {
    s.failures.clear();
    if (std::chrono::steady_clock::now() >= until) fail("timed out waiting for the condition");
    std::this_thread::sleep_for(200ms);
    items = live_items(s, s.flags.operands);
  }
  if (deletion && only_missing()) s.failures.clear();
  if (!deletion && items.empty() && s.failures.empty()) fail("no matching resources found");
  for (auto& each : items)
    s.attempt([&] {
      const auto uid = each["metadata.uid"].text();
      for (const auto& test : tests) {
        const auto met = [&](view object) {
          if (object && (test || object["metadata.uid"] == uid)) each.object = json::value(object.value());
          return test ? object && test(each.object) : object["metadata.uid"] != uid;
        };
        if (!met(each.object)) {
          if (limit == 0ms) fail("condition not met for {}/{}", each.type.plural, each.name);
          if (!wait_until(s, each, until, met))
            fail("timed out waiting for the condition on {}/{}", each.type.plural, each.name);
        }
        place(each.object, "apiVersion") = each.type.api_version(); // The items of a list lack these fields.
        place(each.object, "kind") = each.type.kind;
        out.print(each.object, "condition met");
      }
    });
}

} // namespace

void add_wait(commands& to) {
  to.push_back({"wait", "TYPE [NAME...] | TYPE/NAME...",
                "Wait until objects meet each --for condition in turn. The default timeout is 30s",
                "pod/web-1 --for=condition=Ready\npod/web-1 --for=jsonpath='{.status.phase}'=Running\n"
                "pods -l app=web --for=delete --timeout=1m\nsecret/login --for=create",
                "@print @files all all-namespaces field-selector for selector timeout", run_wait});
}

} // namespace troupe::tools::kubectl
