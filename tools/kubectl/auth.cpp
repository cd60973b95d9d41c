#include "tools/kubectl/describe/page.hpp"
#include "tools/kubectl/verbs.hpp"

namespace troupe::tools::kubectl {

namespace {

json::value review(session& s, const std::string& group, const std::string& kind, json::value request) {
  const auto type = builtin(group + ".k8s.io/v1", kind, false);
  place(request, "apiVersion") = type.api_version();
  place(request, "kind") = kind;
  return s.server().send("POST", type.path(""), request);
}

void list_rights(session& s) {
  if (!s.flags.operands.empty() || s.flags.on("quiet") || s.flags.on("all-namespaces") || s.flags.given("subresource"))
    fail("list option can't be specified with neither quiet, all-namespaces nor subresource options, or arguments");
  json::value request;
  place(request, "spec.namespace") = s.ns();
  const auto answer = review(s, "authorization", "SelfSubjectRulesReview", request);
  const auto status = view(answer)["status"];
  if (status["incomplete"].truth()) remark("Warning: the list may be incomplete: {}\n", status["evaluationError"]);
  auto rules = status["resourceRules"].items();
  for (const auto each : status["nonResourceRules"].items())
    rules.push_back(each);
  print_table((s.flags.on("no-headers") ? "" : "Resources\tNon-Resource URLs\tResource Names\tVerbs\n") +
              join(rule_lines(rules), ""));
}

json::object resource_attributes(session& s, const std::string& verb, const std::string& word) {
  const auto [resource, name] = cut(word, "/");
  json::object out{{"namespace", s.scope()},
                   {"verb", verb},
                   {"resource", resource},
                   {"name", name},
                   {"subresource", s.flags.text("subresource")}};
  if (contains({"*", "users", "groups"}, resource)) return out;
  const auto* type = find_resource(s.types(), resource);
  if (type == nullptr) type = find_resource(s.types(true), resource);
  if (type == nullptr) {
    const auto [plural, group] = cut(resource, ".");
    remark("Warning: the server doesn't have a resource type '{}'{}\n\n", plural,
           group.empty() ? "" : " in group '" + group + "'");
    return out;
  }
  if (!type->namespaced && !s.scope().empty())
    remark("Warning: resource '{}' is not namespace scoped{}\n\n", type->plural,
           type->group.empty() ? "" : " in group '" + type->group + "'");
  out["resource"] = type->plural;
  out["group"] = type->group;
  return out;
}

void can_i(session& s) {
  if (s.flags.on("list")) return list_rights(s);
  const auto& operands = s.flags.operands;
  if (operands.size() != 2) s.misuse("you must specify two arguments: verb resource or verb resource/resourceName.");
  json::value request;
  if (operands[1].starts_with('/'))
    place(request, "spec.nonResourceAttributes") = json::object{{"verb", operands[0]}, {"path", operands[1]}};
  else
    place(request, "spec.resourceAttributes") = resource_attributes(s, operands[0], operands[1]);
  const auto answer = review(s, "authorization", "SelfSubjectAccessReview", request);
  const auto status = view(answer)["status"];
  std::string line = status["allowed"].truth() ? "yes" : "no";
  for (const auto* why : {"reason", "evaluationError"})
    if (!status["allowed"].truth() && status[why] != "") line += " - " + status[why].text();
  if (!s.flags.on("quiet")) say("{}\n", line);
  if (!status["allowed"].truth()) throw failure::verbatim("");
}

void who_am_i(session& s) {
  printer out(s);
  out.struct_order = true;
  const auto answer = review(s, "authentication", "SelfSubjectReview", nullptr);
  if (!out.format().empty()) return out.print(answer);
  const auto user = view(answer)["status.userInfo"];
  auto lines = fmt::format("ATTRIBUTE\tVALUE\nUsername\t{}\n", user["username"]);
  if (user["uid"] != "") lines += fmt::format("UID\t{}\n", user["uid"]);
  if (user["groups"].size() != 0) lines += fmt::format("Groups\t[{}]\n", join(user["groups"].texts(), " "));
  for (const auto& [key, values] : user["extra"].members())
    lines += fmt::format("Extra: {}\t[{}]\n", key, join(values.texts(), " "));
  print_table(printable(lines));
}

} // namespace

void add_auth(commands& to) {
  to.push_back({"auth", "COMMAND", "Check your identity and permissions", "can-i delete pods", ""});
  to.push_back({"auth can-i", "VERB TYPE[/NAME] | VERB /PATH",
                "Check whether an action is allowed. The exit status is 1 if it is not",
                "create deployments\nget pods --subresource=log --as=jo\n--list",
                "all-namespaces list#permissions no-headers quiet subresource", can_i});
  to.push_back({"auth whoami", "", "Show your username and groups", "-o yaml", "@print", who_am_i});
}

} // namespace troupe::tools::kubectl
