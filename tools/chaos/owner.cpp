#include "policies/diagnostics/chaos/owner.hpp"
#include "net/certificates/signing_request.hpp"
#include "policies/cluster/join/messages.hpp"
#include "policies/cluster/join/token.hpp"
#include "policies/store/interface/autopilot.hpp"
#include "tools/chaos/simulated_run.hpp"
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

void simulated_run::command() {
  after_about(scenario_.load.owner.every_ms, [this] { command(); });
  if (owner_.under_way > 0) return;
  auto votes = [&](auto id) { return std::binary_search(owner_.voters.begin(), owner_.voters.end(), id); };
  policies::chaos::owner_view view{{}, now_ms() >= owner_.settled_ms + rest_ms, scenario_.load.owner.most};
  for (auto id : world_.masters())
    view.masters.push_back({id, false, votes(id), id == owner_.leader});
  for (auto id : owner_.lost)
    view.masters.push_back({id, true, votes(id), false});
  const auto next = policies::chaos::next_command(view, chance_);
  switch (next.what) {
  case owner_act::none:
    return;
  case owner_act::join:
    return let_in();
  case owner_act::remove:
    return take_out(next.node);
  case owner_act::lose:
    return lose_machine(next.node);
  case owner_act::voters:
    return want_voters(next.voters);
  }
}

/// Asks any control-plane node that is there until one answers.
void simulated_run::ask(const actors::join::question& what,
                        const std::function<void(const actors::join::answer&)>& then) {
  ++owner_.under_way;
  auto again = [=, this] {
    in_any_case_at(now_ms() + again_ms, [=, this] {
      --owner_.under_way;
      ask(what, then);
    });
  };
  auto* h = server();
  if (!h) return again();
  actors::simulation::ask_registrar(*h, what, answer_limit, [=, this](const actors::join::answer* a) {
    if (!a || a->code == 429 || (a->code >= 500 && what.method == "POST")) return again();
    --owner_.under_way;
    spdlog::info("chaos: owner ms={} command=\"{} {}\" answer={} {}", now_ms(), what.method, what.path, a->code,
                 a->code < 300 ? std::string() : a->body);
    then(*a);
  });
}

void simulated_run::let_in() {
  joining::token_wish wish;
  wish.control_plane = true;
  ask({"POST", "tokens", joining::encode(wish)}, [this, number = ++owner_.keys](const actors::join::answer& a) {
    boost::system::error_code error;
    auto document = api::json::parse(a.body, error);
    auto token = joining::parse_join_string(error ? std::string_view() : api::string_at(document, {"joinString"}));
    if (!token) return hold("members", fmt::format("cannot create a token: {}", a.body));
    join_as(number, token->id, token->secret);
  });
}

/// With the same key until it is in: the first answer may have got lost.
void simulated_run::join_as(std::uint64_t number, const std::string& token_id, const std::string& secret) {
  joining::join_request r;
  r.token_id = token_id;
  r.secret = secret;
  r.clock = first_second + static_cast<std::int64_t>(now_ms() / 1'000);
  r.program = "0.1.0";
  r.name = fmt::format("host{}", number);
  r.control_plane = true;
  r.worker = false;
  r.address = fmt::format("198.51.100.{}", number);
  r.link_port = 6440;
  r.api_port = 6443;
  r.signing_request =
      net::certificates::make_signing_request(actors::simulation::key_of(report_.seed * 1'000 + number), r.name)
          .value();
  ask({"POST", "join", joining::encode(r)}, [this](const actors::join::answer& a) {
    auto joined = a.code == 200 ? joining::decode_join_reply(a.body) : tl::make_unexpected(a.body);
    if (!joined) return hold("members", fmt::format("a node can't join: {}", joined.error()));
    world_.add(joined->node);
  });
}

void simulated_run::take_out(std::uint64_t node, int tries) {
  const auto name = world_.name(node);
  ask({"DELETE", "nodes/" + name}, [=, this](const actors::join::answer& a) {
    auto* record = history_.last(policies::cluster::node_record_key(node));
    auto known = policies::cluster::decode_node_record(record && record->value ? *record->value : "");
    // Of a node that takes itself out, the answer may be about what came after that.
    const bool out = a.code == 200 || (known && known->removed);
    if (out && owner_.lost.erase(node) > 0) return;
    if (out) {
      ++owner_.under_way;
      // From now on the machine may go at any time.
      return in_any_case_at(now_ms() + chance_.below(purge_max_ms), [=, this] {
        --owner_.under_way;
        world_.purge(node, chance_.percent(50));
      });
    }
    if (owner_.lost.contains(node)) return in_any_case_at(now_ms() + again_ms, [=, this] { take_out(node); });
    // There may be no leader just now.
    if (a.code == 503 && tries > 0) return at(now_ms() + again_ms, [=, this] { take_out(node, tries - 1); });
    auto left = world_.masters();
    std::erase(left, node);
    const bool faults = scenario_.random.every_ms > 0 || !scenario_.schedule.empty();
    if (!left.empty() && !faults) hold("members", fmt::format("cannot remove {}: {}", name, a.body));
  });
}

void simulated_run::lose_machine(std::uint64_t node) {
  spdlog::info("chaos: owner ms={} loses={}", now_ms(), world_.name(node));
  owner_.lost.insert(node);
  world_.purge(node, chance_.percent(50));
}

void simulated_run::want_voters(std::uint32_t count) {
  ask({"POST", "store/voters", fmt::format(R"({{"voters":{}}})", count)}, [=, this](const actors::join::answer& a) {
    if (a.code == 200)
      owner_.wanted = count;
    else
      hold("members", fmt::format("the number of voters can't be changed: {}", a.body));
  });
}

void simulated_run::note_voters(std::uint64_t leader) {
  auto& now = voters_[leader];
  if (leader == owner_.leader && now == owner_.voters) return;
  owner_.leader = leader;
  owner_.voters = now;
  owner_.settled_ms = now_ms();
}

/// At rest the right number votes, and all of them are there.
std::string simulated_run::voters_waiting() const {
  if (owner_.under_way > 0 || !owner_.lost.empty()) return "an administrator's command is in progress";
  const auto masters = world_.masters();
  const auto right = policies::cluster::voters_at_rest(masters.size(), owner_.wanted);
  const auto there = std::count_if(owner_.voters.begin(), owner_.voters.end(),
                                   [&](auto id) { return std::binary_search(masters.begin(), masters.end(), id); });
  if (owner_.voters.size() == right && static_cast<std::size_t>(there) == right) return {};
  return fmt::format("the store's voters are {}, but {} of the nodes {} should be voters",
                     fmt::join(owner_.voters, " "), right, fmt::join(masters, " "));
}

} // namespace troupe::tools::chaos
