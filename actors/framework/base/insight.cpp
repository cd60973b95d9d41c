#include "actors/framework/base/insight.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/observe.hpp"
#include "actors/framework/base/probe.hpp"
#include "actors/framework/base/trace_session.hpp"
#include <algorithm>
#include <caf/actor_cast.hpp>
#include <caf/local_actor.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/type_nr.hpp>
#include <map>

namespace troupe::actors {

namespace {

constexpr std::size_t spelled_max = 100'000; ///< messages of one mailbox whose types are looked at

bool is_question(const caf::type_erased_tuple& content) {
  return content.size() == 1 && content.type_nr(0) == caf::type_nr<caf::atom_value>::value &&
         content.get_as<caf::atom_value>(0) == waiting_atom::value;
}

} // namespace

bonds bonds_of(const caf::actor& who) {
  // Not under the lock of the table: actors take it while they hold their own.
  auto& system = who.home_system();
  auto alive = probe_table::instance().actors_of(system);
  std::map<std::uint64_t, probe*> probes;
  probe_table::instance().for_each(system, [&](probe& p) { probes.emplace(p.id, &p); });
  bonds out;
  auto own = probes.find(who.id());
  if (own == probes.end()) return out;
  auto observes = [](const caf::actor_addr& one, const probe& other, bool by_link) {
    return other.inside->observed_by(const_cast<caf::local_actor&>(*other.self), one, by_link);
  };
  for (auto& a : alive) { // Who is in this list lives until its end.
    auto other = probes.find(a->id());
    if (other == probes.end() || a->id() == who.id()) continue;
    auto address = caf::actor_cast<caf::actor_addr>(a);
    if (observes(who.address(), *other->second, false)) out.monitors.push_back(a->id());
    if (observes(address, *own->second, false)) out.monitored_by.push_back(a->id());
    if (observes(address, *own->second, true)) out.linked_with.push_back(a->id());
  }
  for (auto& asked : own->second->asked) {
    auto id = asked.load(std::memory_order_relaxed);
    if (id == probe::elsewhere) out.asks_elsewhere = true;
    else if (id != 0) out.asks.push_back(id);
  }
  std::sort(out.asks.begin(), out.asks.end());
  return out;
}

void expect_question(const caf::actor& to) {
  probe_table::instance().for_each(to.home_system(), [&](probe& p) {
    if (p.id == to.id()) p.attention.fetch_or(question_attention, std::memory_order_relaxed);
  });
}

std::optional<caf::invoke_message_result> answer_question(probe& p, caf::mailbox_element& mail) {
  if ((p.attention.load(std::memory_order_relaxed) & question_attention) == 0 || !is_question(mail.content()))
    return std::nullopt;
  std::map<std::string, std::uint64_t> types;
  std::size_t seen = 0, questions = 0;
  p.inside->each_waiting(const_cast<caf::local_actor&>(*p.self), [&](const caf::mailbox_element& waits) {
    auto& content = const_cast<caf::mailbox_element&>(waits).content();
    if (is_question(content)) ++questions;
    else if (++seen <= spelled_max) ++types[message_type(content)];
  });
  if (questions == 0) p.attention.fetch_and(~question_attention, std::memory_order_relaxed);
  std::vector<std::pair<std::string, std::uint64_t>> sorted(types.begin(), types.end());
  std::stable_sort(sorted.begin(), sorted.end(), [](auto& a, auto& b) { return a.second > b.second; });
  api::json::array out;
  for (auto& [type, count] : sorted)
    if (out.size() < listed_max) out.push_back(api::json::object{{"type", type}, {"count", count}});
  if (mail.sender)
    mail.sender->enqueue(nullptr, mail.mid.response_id(), caf::make_message(api::json::serialize(out)), nullptr);
  ++p.handled;
  return caf::invoke_message_result::consumed;
}

} // namespace troupe::actors
