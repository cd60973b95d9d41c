#include "policies/apiserver/flow_control/dispatcher.hpp"
#include "policies/apiserver/interface/default_flows.hpp"
#include <algorithm>

namespace troupe::policies::flow_control {

namespace {

namespace json = api::json;
using authorization::attributes;

template <class Test> bool any_in(const json::value& rule, std::string_view member, Test test) {
  return std::ranges::any_of(api::list_at(rule, {member}), test);
}

bool has_word(const json::value& rule, std::string_view member, std::string_view word) {
  return any_in(rule, member, [&](auto& entry) { return entry.as_string() == "*" || entry.as_string() == word; });
}

bool is_subject(const json::value& subject, const authorization::user& who) {
  if (auto name = api::string_at(subject, {"group", "name"}); !name.empty()) return name == "*" || who.in_group(name);
  if (auto name = api::string_at(subject, {"user", "name"}); !name.empty()) return name == "*" || name == who.name;
  std::string_view rest = who.name;
  for (auto part : {std::string_view("system:serviceaccount:"),
                    api::string_at(subject, {"serviceAccount", "namespace"}), std::string_view(":")}) {
    if (!rest.starts_with(part)) return false;
    rest.remove_prefix(part.size());
  }
  const auto name = api::string_at(subject, {"serviceAccount", "name"});
  return name == "*" || name == rest;
}

bool is_for_resource(const json::value& rule, const attributes& request) {
  return has_word(rule, "verbs", request.verb) && has_word(rule, "apiGroups", request.api_group) &&
         has_word(rule, "resources", request.resource_path()) &&
         (request.ns.empty() ? api::bool_at(rule, {"clusterScope"}) : has_word(rule, "namespaces", request.ns));
}

bool is_for_path(const json::value& rule, const attributes& request) {
  return has_word(rule, "verbs", request.verb) && any_in(rule, "nonResourceURLs", [&](auto& entry) {
           std::string url(entry.as_string());
           if (url == "*" || url == request.path) return true;
           if (url.ends_with('*')) url.pop_back();
           return request.path.starts_with(url.ends_with('/') ? url : url + "/");
         });
}

bool takes_request(const api::object& schema, const attributes& request) {
  return std::ranges::any_of(api::list_at(schema.spec(), {"rules"}), [&](auto& rule) {
    if (!any_in(rule, "subjects", [&](auto& subject) { return is_subject(subject, request.who); })) return false;
    return request.is_resource()
               ? any_in(rule, "resourceRules", [&](auto& one) { return is_for_resource(one, request); })
               : any_in(rule, "nonResourceRules", [&](auto& one) { return is_for_path(one, request); });
  });
}

schema_rule with_subjects(schema_rule out) {
  for (const auto& rule : api::list_at(out.schema->spec(), {"rules"}))
    for (const auto& subject : api::list_at(rule, {"subjects"})) {
      if (const auto group = api::string_at(subject, {"group", "name"}); !group.empty())
        out.groups.push_back(group);
      else if (const auto name = api::string_at(subject, {"user", "name"}); !name.empty())
        out.users.push_back(name);
      else
        out.namespaces.push_back(api::string_at(subject, {"serviceAccount", "namespace"}));
    }
  return out;
}

/// Rules out most schemas without reading their documents.
bool may_have_subject(const schema_rule& rule, const authorization::user& who) {
  return std::ranges::any_of(rule.groups, [&](auto group) { return group == "*" || who.in_group(group); }) ||
         std::ranges::any_of(rule.users, [&](auto name) { return name == "*" || name == who.name; }) ||
         std::ranges::any_of(rule.namespaces, [&](auto ns) { return who.name.find(ns) != std::string::npos; });
}

std::int64_t shares_of(const api::object& declared) {
  return api::int_at(declared.spec(), {"limited", "nominalConcurrencyShares"}) +
         api::int_at(declared.spec(), {"exempt", "nominalConcurrencyShares"});
}

level level_of(const api::object& declared, std::int64_t all_shares, int all_seats) {
  constexpr std::int64_t unlimited_percent = 100'000;
  auto& spec = declared.spec();
  level out{std::string(declared.name()), std::string(declared.uid()), api::string_at(spec, {"type"}) == "Exempt"};
  out.seats = static_cast<int>((all_seats * shares_of(declared) + all_shares - 1) / all_shares);
  auto part = [&](std::int64_t percent) {
    return static_cast<int>((out.seats * std::min(percent, unlimited_percent) + 50) / 100);
  };
  out.lendable = part(api::int_at(spec, {out.exempt ? "exempt" : "limited", "lendablePercent"}));
  const auto borrowing = api::int_at(spec, {"limited", "borrowingLimitPercent"}, -1);
  out.borrowing_max = borrowing < 0 ? all_seats : part(borrowing);
  if (auto* queuing = api::object_at(spec, {"limited", "limitResponse", "queuing"})) {
    out.queues = static_cast<int>(api::int_at(*queuing, {"queues"}));
    out.hand = static_cast<int>(api::int_at(*queuing, {"handSize"}));
    out.queue_length_max = static_cast<int>(api::int_at(*queuing, {"queueLengthLimit"}));
  }
  return out;
}

api::object_table table_of(std::vector<json::object> all) {
  api::object_table out;
  for (auto& each : all)
    out.put(api::object::make(std::move(each)));
  return out;
}

} // namespace

classifier::classifier(const api::object_table& schemas, const api::object_table& levels, int seats) {
  const api::object_key last{"", std::string(catch_all)};
  if (schemas.find(last)) read(schemas, levels, seats);
  if (rules_.empty() || !levels.find(last)) read(table_of(default_schemas()), table_of(default_levels()), seats);
}

void classifier::read(const api::object_table& schemas, const api::object_table& levels, int seats) {
  levels_.clear();
  rules_.clear();
  std::int64_t shares = 0;
  for (auto& each : levels)
    shares += shares_of(*each);
  for (auto& each : levels)
    levels_.push_back(level_of(*each, std::max<std::int64_t>(shares, 1), seats));
  for (auto& each : schemas) {
    const auto named = api::string_at(each->spec(), {"priorityLevelConfiguration", "name"});
    if (auto found = std::ranges::find(levels_, named, &level::name); found != levels_.end())
      rules_.push_back(std::make_shared<const schema_rule>(with_subjects({each, *found})));
  }
  std::ranges::stable_sort(rules_, {},
                           [](auto& rule) { return api::int_at(rule->schema->spec(), {"matchingPrecedence"}); });
}

flow classifier::classify(const attributes& request) const {
  const auto found = std::ranges::find_if(rules_, [&](auto& rule) {
    return may_have_subject(*rule, request.who) && takes_request(*rule->schema, request);
  });
  flow out{found == rules_.end() ? rules_.back() : *found};
  if (out.rule->in.exempt) return out;
  const auto by = api::string_at(out.rule->schema->spec(), {"distinguisherMethod", "type"});
  const std::hash<std::string_view> hash;
  out.hash =
      hash(out.rule->schema->name()) * 31 + (by.empty() ? 0 : hash(by == "ByUser" ? request.who.name : request.ns));
  return out;
}

void dispatcher::configure(const std::vector<level>& levels, turns& due) {
  for (auto& [name, state] : levels_)
    state.limits.lendable = 0;
  std::erase_if(levels_, [](auto& each) { return each.second.used == 0 && each.second.queues.empty(); });
  for (auto& each : levels)
    levels_[each.name].limits = each;
  dispatch_all(due);
}

int dispatcher::seats_for(std::size_t objects, const level& in) noexcept {
  // So many cost about as much as a get.
  constexpr std::size_t objects_a_seat = 16;
  const auto most = static_cast<std::size_t>(std::max(1, (in.seats - 1) / 2));
  return static_cast<int>(std::min(1 + objects / objects_a_seat, most));
}

/// Those who lend never wait for what they have lent. Wide requests do not borrow: they keep processors busy, where
/// narrow ones mostly wait for the store.
bool dispatcher::has_room(const level_state& in, int seats) const {
  if (in.used == 0 || in.used + seats <= in.limits.seats) return true;
  if (seats > 1 || in.used - in.limits.seats >= in.limits.borrowing_max) return false;
  int spare = 0;
  for (auto& [name, other] : levels_)
    spare += std::min(other.limits.lendable, other.limits.seats - other.used);
  return spare > 0;
}

std::uint64_t dispatcher::shortest_queue(const level_state& in, std::uint64_t hash) {
  const auto count = static_cast<std::uint64_t>(std::max(in.limits.queues, 1));
  std::vector<std::uint64_t> hand;
  std::pair<std::size_t, std::uint64_t> best{SIZE_MAX, 0};
  for (auto left = count; left > 0 && std::ssize(hand) < std::max(in.limits.hand, 1); hash /= left--) {
    // The n-th of those that were not dealt yet.
    auto card = hash % left;
    for (auto dealt : hand)
      card += card >= dealt ? 1 : 0;
    hand.insert(std::ranges::upper_bound(hand, card), card);
    const auto found = in.queues.find(card);
    best = std::min(best, {found == in.queues.end() ? 0 : found->second.requests.size(), card});
  }
  return best.second;
}

void dispatcher::arrive(const flow& of, int seats, instant now, on_turn then, turns& due) {
  auto& in = levels_.try_emplace(of.rule->in.name, level_state{of.rule->in}).first->second;
  if (in.queues.empty() && has_room(in, seats)) {
    in.used += seats;
    return void(due.emplace_back(std::move(then), ""));
  }
  if (in.limits.queues == 0) return void(due.emplace_back(std::move(then), "concurrency-limit"));
  auto& own = in.queues.try_emplace(shortest_queue(in, of.hash), queue{{}, in.clock}).first->second;
  if (std::ssize(own.requests) >= std::max(in.limits.queue_length_max, 1))
    return void(due.emplace_back(std::move(then), "queue-full"));
  own.requests.push_back({seats, now, std::move(then)});
  ++waiting_;
  dispatch(in, due);
}

void dispatcher::dispatch(level_state& in, turns& due) {
  while (!in.queues.empty()) {
    const auto next = std::ranges::min_element(
        in.queues, {}, [](auto& each) { return each.second.start + each.second.requests.front().seats; });
    auto& first = next->second.requests.front();
    if (!has_room(in, first.seats)) return;
    in.used += first.seats;
    in.clock += first.seats / static_cast<double>(in.queues.size());
    next->second.start += first.seats;
    due.emplace_back(std::move(first.then), "");
    next->second.requests.pop_front();
    --waiting_;
    if (next->second.requests.empty()) in.queues.erase(next);
  }
}

void dispatcher::dispatch_all(turns& due) {
  if (waiting_ == 0) return;
  for (auto& [name, state] : levels_)
    dispatch(state, due);
}

void dispatcher::leave(const std::string& level_name, int seats, turns& due) {
  levels_.at(level_name).used -= seats;
  dispatch_all(due);
}

void dispatcher::expire(instant before, turns& due) {
  for (auto& [name, state] : levels_) {
    for (auto& [number, own] : state.queues)
      for (; !own.requests.empty() && own.requests.front().since < before; own.requests.pop_front(), --waiting_)
        due.emplace_back(std::move(own.requests.front().then), "time-out");
    std::erase_if(state.queues, [](auto& each) { return each.second.requests.empty(); });
  }
  dispatch_all(due);
}

api::json::array dispatcher::describe() const {
  api::json::array out;
  for (auto& [name, state] : levels_) {
    std::size_t queued = 0;
    for (auto& [number, own] : state.queues)
      queued += own.requests.size();
    out.push_back(
        api::json::object{{"level", name}, {"seats", state.limits.seats}, {"used", state.used}, {"waiting", queued}});
  }
  return out;
}

} // namespace troupe::policies::flow_control
