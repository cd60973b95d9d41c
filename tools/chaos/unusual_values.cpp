#include "tools/chaos/workload.hpp"
#include <fmt/format.h>

// The workload `unusualValues`: an acknowledged write must read back, whatever it contains.
namespace troupe::tools::chaos {

namespace apiserver = actors::apiserver;

namespace {

constexpr std::string_view valid_texts[] = {
    "",        {"a\0b", 3}, "\"\\\n\t\x1b\x7f", "<&>\u2028\u2029", "\ufeff\ufffd", "\u00e9\u65e5\U0001f600\U0010ffff",
    "\\ud800", "null"};
/// Latin-1, a cut character, an overlong form, a surrogate, and a code point above the last one.
constexpr std::string_view invalid_texts[] = {"caf\xe9", "\xe6\x97", "\xc0\xaf", "\xed\xa0\x80", "\xf4\x90\x80\x80"};

/// A change that is easy to mistake for none. The specs are JSON, and `pointer` names the field that differs.
struct subtle_change {
  std::string_view group, resource, kind, spec, patch, pointer;
};
constexpr subtle_change subtle_changes[] = {
    {"networking.k8s.io", "networkpolicies", "NetworkPolicy",
     R"({"podSelector":{},"ingress":[{"from":[{"podSelector":{}}]}]})",
     R"({"ingress":[{"from":[{"podSelector":{},"namespaceSelector":{}}]}]})", "/spec/ingress"},
    {"networking.k8s.io", "networkpolicies", "NetworkPolicy", R"({"podSelector":{}})", R"({"ingress":[{}]})",
     "/spec/ingress"},
    {"policy", "poddisruptionbudgets", "PodDisruptionBudget", R"({"minAvailable":0})", R"({"selector":{}})",
     "/spec/selector"},
    {"policy", "poddisruptionbudgets", "PodDisruptionBudget", R"({"selector":{}})", R"({"selector":null})",
     "/spec/selector"},
    {"coordination.k8s.io", "leases", "Lease", R"({"holderIdentity":"a"})", R"({"leaseTransitions":0})",
     "/spec/leaseTransitions"},
    {"coordination.k8s.io", "leases", "Lease", R"({"leaseTransitions":2147483647})", R"({"holderIdentity":""})",
     "/spec/holderIdentity"}};

/// Returns null if the field is absent.
json::value field_at(const json::object& object, std::string_view pointer) {
  const json::value root(object, json::storage_ptr());
  boost::system::error_code absent;
  const auto* found = root.find_pointer(pointer, absent);
  return found ? *found : json::value();
}

void read_back(run_context& run, const apiserver::resource_path& type, const std::string& name,
               std::string_view pointer, const json::value& expected) {
  run.insist(apiserver::get(apiserver::admin(), type, {"default", name}),
             [=, &run, field = std::string(pointer)](const api_reply& response) {
               const auto failure =
                   fmt::format("the acknowledged write of {}/{} does not read back", type.resource, name);
               if (!response.ok() || !response.object)
                 return run.hold("writes", fmt::format("{}: {}", failure, response.message()));
               if (field_at(response.object->body(), field) != expected)
                 run.hold("writes", fmt::format("{}: {} differs", failure, field));
             });
}

} // namespace

void write_unusual_text(run_context& run) {
  const bool valid = run.chance().percent(50);
  const auto piece = valid ? valid_texts[run.chance().below(std::size(valid_texts))]
                           : invalid_texts[run.chance().below(std::size(invalid_texts))];
  // The padding moves the text across the sizes at which it may be cut or split.
  const auto content = std::string((std::size_t{1} << run.chance().below(13)) - 1, 'x').append(piece);
  const auto name = fmt::format("unusual-{}", run.next_token());
  auto object = manifest("v1", "ConfigMap", name, "default");
  object["data"].emplace_object()["text"] = content;
  auto request = *apiserver::create(apiserver::admin(), config_maps, object);
  // Components pass objects, and HTTP clients pass bytes.
  if (run.chance().percent(50)) {
    request.object = {};
    request.content_type = "application/json";
    request.body = json::serialize(object);
  }
  const bool odd_manager = run.chance().percent(25);
  if (odd_manager) request.query["fieldManager"] = piece;
  run.send_with_retries(actors::share(std::move(request)), [=, &run](const api_reply& response) {
    // The server may reject or repair invalid text, but it must store what it acknowledges.
    if (response.ok() && response.object)
      read_back(run, config_maps, name, "/data/text",
                valid ? json::value(content) : field_at(response.object->body(), "/data/text"));
    else if (valid && !odd_manager && response.code != 409)
      run.hold("writes", fmt::format("valid text was rejected with {}: {}", response.code, response.message()));
  });
}

void write_subtle_change(run_context& run) {
  const auto change = subtle_changes[run.chance().below(std::size(subtle_changes))];
  const apiserver::resource_path type{std::string(change.group), "v1", std::string(change.resource)};
  const auto name = fmt::format("unusual-{}", run.next_token());
  auto object = manifest(type.group + "/v1", change.kind, name, "default", json::parse(change.spec).as_object());
  run.create_object(type, std::move(object), [=, &run](const api_reply&) {
    const json::object patch{{"spec", json::parse(change.patch)}};
    run.insist(apiserver::merge_patch(apiserver::admin(), type, {"default", name}, patch),
               [=, &run](const api_reply& response) {
                 if (response.ok()) read_back(run, type, name, change.pointer, field_at(patch, change.pointer));
               });
  });
}

} // namespace troupe::tools::chaos
