#include "policies/diagnostics/chaos/informer_check.hpp"
#include <fmt/format.h>

namespace troupe::policies::chaos {

namespace {

bool must_contain(const informer_contents& informer, const change& stored) {
  using selection = informer_contents::selection;
  if (informer.selects != selection::own_pods) return informer.selects == selection::all;
  const auto pod = api::object::parse(*stored.value);
  return !pod || api::string_at(pod->spec(), {"nodeName"}) == informer.node;
}

} // namespace

std::string compare_with_store(const informer_contents& informer, const store_history& history, revision at) {
  const auto describe = [&](const std::string& difference) {
    return fmt::format("the informer of {} on {} differs from the store at revision {}: {}", informer.type.text(),
                       informer.node, at, difference);
  };
  for (const auto& object : informer.objects) {
    const auto key = api::storage_key(informer.type, object->key());
    const auto* stored = history.before(key, at + 1);
    if (!stored || !stored->value) return describe(fmt::format("it has {}, which does not exist", key));
    const bool is_renewed = object->revision() > stored->at && history.has_renewal(key, object->revision());
    if (stored->at != object->revision() && !is_renewed)
      return describe(fmt::format("it has revision {} of {} instead of {}", object->revision(), key, stored->at));
  }
  const auto all = history.below(api::storage_prefix(informer.type), at);
  if (all.size() == informer.objects.size()) return {};
  for (const auto* stored : all)
    if (!informer.objects.find(api::parse_storage_key(informer.type, stored->key)) && must_contain(informer, *stored))
      return describe("it lacks " + stored->key);
  return {};
}

} // namespace troupe::policies::chaos
