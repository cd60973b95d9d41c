#pragma once
#include "policies/diagnostics/why/advice.hpp"
#include "policies/diagnostics/why/diagnosis.hpp"
#include "policies/diagnostics/why/gather.hpp"
#include <fmt/format.h>
#include <gmock/gmock.h>

namespace troupe::policies::inspection {

inline const observation planted{"a test", {}};

/// Answers the notebook's reads from a list of objects.
class fake_api {
public:
  std::set<std::string> forbidden; ///< Resources
  api::json::object listeners;     ///< By pod name
  api::json::object throttling;    ///< By pod name
  std::set<node_query::topic> forbidden_topics;
  std::string problems;       ///< The health problems of the node "n", as JSON
  std::string silent_node;    ///< A node that sends no health report
  api::json::object failures; ///< By pod name
  std::string log;            ///< Of all containers
  std::size_t reads = 0;
  const api::time_point now = api::parse_time("2026-01-01T12:00:00Z").value_or(api::time_point());

  /// Adds an object with the UID `name`. `fields` are JSON members. `name` may start with a namespace and a slash.
  fake_api& add(std::string_view kind, std::string_view name, std::string_view fields = {}) {
    auto object = api::json::parse(fmt::format("{{{}}}", fields)).as_object();
    const auto slash = name.find('/');
    const auto* type = find_type(kind);
    object["kind"] = kind;
    api::set_at(object, {"metadata", "name"}, api::json::string(name.substr(slash + 1)));
    api::set_at(object, {"metadata", "uid"}, api::json::string(name));
    if (!type || type->namespaced)
      api::set_at(object, {"metadata", "namespace"},
                  api::json::string(slash == std::string_view::npos ? "shop" : name.substr(0, slash)));
    objects_.push_back(std::move(object));
    return *this;
  }

  fake_api& ready_pod(std::string_view name, std::string_view app, std::string_view spec = "{}") {
    return add("Pod", name,
               fmt::format(R"("metadata": {{"labels": {{"app": "{}"}}}}, "spec": {}, "status": {{"phase": "Running",
      "podIPs": [{{"ip": "10.0.0.1"}}], "conditions": [{{"type": "Ready", "status": "True"}}]}})",
                           app, spec));
  }

  fake_api& ready_node(std::string_view name) {
    return add("Node", name, R"("status": {"conditions": [{"type": "Ready", "status": "True"}]})");
  }

  fake_api& define(std::string_view kind, std::string_view plural, std::string_view group) {
    return add("CustomResourceDefinition", plural,
               fmt::format(R"("spec": {{"group": "{}", "scope": "Namespaced",
      "names": {{"kind": "{}", "plural": "{}"}}, "versions": [{{"name": "v1", "served": true}}]}})",
                           group, kind, plural));
  }

  template <class Function> auto complete(Function function) {
    for (;;) {
      auto result = function(notes_);
      const auto gaps = notes_.take_gaps();
      if (gaps.empty()) return result;
      for (const auto& each : gaps.reads)
        notes_.learn(each, answer(each));
      for (const auto& each : gaps.queries)
        notes_.learn(each, answer(each));
      if (gaps.actors) notes_.learn(std::nullopt);
    }
  }

  target find(std::string_view text) {
    return complete([&](auto& notes) { return resolve_target(text, notes); }).value();
  }

  evidence evidence_of(std::string_view text) {
    const auto wanted = find(text);
    return complete([&](auto& notes) { return gather(wanted, "shop", notes, gather_scope::all); }).value();
  }

  diagnosis diagnose(std::string_view text) {
    return complete([&](auto& notes) { return diagnose_object(text, "shop", notes, now); }).value();
  }

  /// Returns the root cause as "OBJECT CODE: TEXT", or "none".
  std::string cause(std::string_view text) { return describe(why(evidence_of(text), now)); }

  static std::string describe(const std::vector<reason>& reasons) {
    const auto* found = root_cause(reasons);
    return found ? fmt::format("{} {}: {}", found->object, found->code, found->text) : "none";
  }

private:
  node_response answer(const node_query& query) {
    if (forbidden_topics.contains(query.about)) return tl::make_unexpected(read_error{403, "forbidden"});
    if (query.about == node_query::topic::listeners) return listeners;
    if (query.about == node_query::topic::throttling) return throttling;
    if (query.about == node_query::topic::failures) return api::json::object{{"pods", failures}};
    if (query.about == node_query::topic::log)
      return api::json::object{{"text", log.empty() ? "log of " + query.container : log}};
    const auto silent = silent_node.empty() ? std::string() : fmt::format(R"(, {{"name": "{}"}})", silent_node);
    return api::json::parse(fmt::format(R"({{"nodes": [{{"name": "n", "problems": [{}]}}{}]}})", problems, silent))
        .as_object();
  }

  read_answer answer(const reading& r) {
    ++reads;
    if (forbidden.contains(r.type->resource.resource)) return tl::make_unexpected(read_error{403, "forbidden"});
    std::vector<api::json::object> out;
    const auto selector = api::label_selector::parse(r.labels).value();
    for (const auto& each : objects_) {
      const api::object_view view = each;
      if (api::string_at(each, {"kind"}) == r.type->gvk.kind && (r.ns.empty() || view.ns() == r.ns) &&
          (r.name.empty() || view.name() == r.name) && selector.matches(view.labels()) &&
          (r.fields.empty() || r == named_anywhere(r.type, view.name()) ||
           r.fields == fmt::format("status.podIP={}", corev1::pod(each).status().pod_ip()) ||
           r.fields == events_about({}, corev1::event(each).involved_object().uid()).fields))
        out.push_back(each);
    }
    if (out.empty() && !r.name.empty()) return tl::make_unexpected(read_error{404, r.name + " not found"});
    return out;
  }

  std::vector<api::json::object> objects_;
  notebook notes_;
};

} // namespace troupe::policies::inspection
