#include "tools/chaos/administrator.hpp"
#include "actors/diagnostics/simulation/registry.hpp"
#include "net/certificates/signing_request.hpp"
#include "policies/cluster/join/messages.hpp"
#include "policies/cluster/join/token.hpp"
#include "policies/diagnostics/chaos/owner.hpp"
#include "policies/store/interface/autopilot.hpp"
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

// The owner of the cluster gives commands to the registrars, as `troupe token`, `troupe node` and `troupe store` do.
namespace troupe::tools::chaos {

namespace {

namespace joining = policies::joining;
using policies::chaos::owner_act;

constexpr auto answer_limit = caf::timespan{std::chrono::minutes(2)};
constexpr std::uint64_t again_ms = 500, rest_ms = 3'000, purge_max_ms = 3'000;
constexpr std::int64_t first_second = 1'767'225'600; ///< of the simulation's wall clocks

} // namespace

void administrator::command() {
  run_.after_about(run_.load().owner.every_ms, [this] { command(); });
  if (in_progress_ > 0) return;
  const auto& quorum = members_.current();
  auto votes = [&](auto id) { return std::binary_search(quorum.voters.begin(), quorum.voters.end(), id); };
  policies::chaos::owner_view view{{}, run_.now_ms() >= quorum.since_ms + rest_ms, run_.load().owner.most};
  for (auto id : run_.world().masters())
    view.masters.push_back({id, false, votes(id), id == quorum.leader});
  for (auto id : lost_)
    view.masters.push_back({id, true, votes(id), false});
  const auto next = policies::chaos::next_command(view, run_.chance());
  switch (next.what) {
  case owner_act::none:
    return;
  case owner_act::join:
    return add_node();
  case owner_act::remove:
    return remove_node(next.node);
  case owner_act::lose:
    return lose_machine(next.node);
  case owner_act::voters:
    return set_voters(next.voters);
  }
}

void administrator::resume_after(std::uint64_t delay_ms, std::function<void()> action) {
  ++in_progress_;
  run_.in_any_case_at(run_.now_ms() + delay_ms, [this, action = std::move(action)] {
    --in_progress_;
    action();
  });
}

/// Asks any control-plane node that is there until one answers.
void administrator::ask(const actors::join::question& what,
                        const std::function<void(const actors::join::answer&)>& then) {
  auto again = [=, this] { resume_after(again_ms, [=, this] { ask(what, then); }); };
  auto* h = run_.server();
  if (!h) return again();
  ++in_progress_;
  actors::simulation::ask_registrar(*h, what, answer_limit, [=, this](const actors::join::answer* a) {
    --in_progress_;
    if (!a || a->code == 429 || (a->code >= 500 && what.method == "POST")) return again();
    spdlog::info("chaos: owner ms={} command=\"{} {}\" answer={} {}", run_.now_ms(), what.method, what.path, a->code,
                 a->code < 300 ? std::string() : a->body);
    then(*a);
  });
}

void administrator::add_node() {
  joining::token_wish wish;
  wish.control_plane = true;
  ask({"POST", "tokens", joining::encode(wish)}, [this, number = ++keys_](const actors::join::answer& a) {
    boost::system::error_code error;
    auto document = api::json::parse(a.body, error);
    auto token = joining::parse_join_string(error ? std::string_view() : api::string_at(document, {"joinString"}));
    if (!token) return run_.hold("members", fmt::format("cannot create a token: {}", a.body));
    join_as(number, token->id, token->secret);
  });
}

/// With the same key until it is in: the first answer may have got lost.
void administrator::join_as(std::uint64_t number, const std::string& token_id, const std::string& secret) {
  joining::join_request r;
  r.token_id = token_id;
  r.secret = secret;
  r.clock = first_second + static_cast<std::int64_t>(run_.now_ms() / 1'000);
  r.program = "0.1.0";
  r.name = fmt::format("host{}", number);
  r.control_plane = true;
  r.worker = false;
  r.address = fmt::format("198.51.100.{}", number);
  r.link_port = 6440;
  r.api_port = 6443;
  r.signing_request =
      net::certificates::make_signing_request(actors::simulation::key_of(run_.results().seed * 1'000 + number), r.name)
          .value();
  ask({"POST", "join", joining::encode(r)}, [this](const actors::join::answer& a) {
    auto joined = a.code == 200 ? joining::decode_join_reply(a.body) : tl::make_unexpected(a.body);
    if (!joined) return run_.hold("members", fmt::format("a node can't join: {}", joined.error()));
    run_.world().add(joined->node);
  });
}

void administrator::remove_node(std::uint64_t node, int tries) {
  const auto name = run_.world().name(node);
  ask({"DELETE", "nodes/" + name}, [=, this](const actors::join::answer& a) {
    auto* record = run_.store().history().last(policies::cluster::node_record_key(node));
    auto known = policies::cluster::decode_node_record(record && record->value ? *record->value : "");
    // Of a node that takes itself out, the answer may be about what came after that.
    const bool out = a.code == 200 || (known && known->removed);
    if (out && lost_.erase(node) > 0) return;
    // From now on the machine may be destroyed at any time.
    if (out)
      return resume_after(run_.chance().below(purge_max_ms),
                          [=, this] { run_.world().purge(node, run_.chance().percent(50)); });
    if (lost_.contains(node)) return run_.in_any_case_at(run_.now_ms() + again_ms, [=, this] { remove_node(node); });
    // There may be no leader just now.
    if (a.code == 503 && tries > 0)
      return run_.at(run_.now_ms() + again_ms, [=, this] { remove_node(node, tries - 1); });
    auto left = run_.world().masters();
    std::erase(left, node);
    const bool faults = run_.scenario().random.every_ms > 0 || !run_.scenario().schedule.empty();
    if (!left.empty() && !faults) run_.hold("members", fmt::format("cannot remove {}: {}", name, a.body));
  });
}

void administrator::remove_lost_nodes() {
  for (const auto id : lost_)
    remove_node(id);
}

void administrator::lose_machine(std::uint64_t node) {
  spdlog::info("chaos: owner ms={} loses={}", run_.now_ms(), run_.world().name(node));
  lost_.insert(node);
  run_.world().purge(node, run_.chance().percent(50));
}

void administrator::set_voters(std::uint32_t count) {
  ask({"POST", "store/voters", fmt::format(R"({{"voters":{}}})", count)}, [=, this](const actors::join::answer& a) {
    if (a.code == 200)
      wanted_voters_ = count;
    else
      run_.hold("members", fmt::format("the number of voters can't be changed: {}", a.body));
  });
}

/// At rest the right number votes, and all of them are there.
std::string administrator::voters_waiting() const {
  if (in_progress_ > 0 || !lost_.empty()) return "an administrator's command is in progress";
  const auto& quorum = members_.current();
  const auto masters = run_.world().masters();
  const auto right = policies::cluster::voters_at_rest(masters.size(), wanted_voters_);
  const auto there = std::count_if(quorum.voters.begin(), quorum.voters.end(),
                                   [&](auto id) { return std::binary_search(masters.begin(), masters.end(), id); });
  if (quorum.voters.size() == right && static_cast<std::size_t>(there) == right) return {};
  return fmt::format("the store's voters are {}, but {} of the nodes {} should be voters",
                     fmt::join(quorum.voters, " "), right, fmt::join(masters, " "));
}

} // namespace troupe::tools::chaos
