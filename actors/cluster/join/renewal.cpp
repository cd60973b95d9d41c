#include "actors/cluster/join/renewal.hpp"
#include "actors/framework/base/exceptions.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/health/reporter.hpp"
#include "net/certificates/signing_request.hpp"
#include "policies/framework/health/problems/certificate_not_renewed.hpp"
#include <algorithm>
#include <memory>
#include <spdlog/spdlog.h>

namespace troupe::actors::join {

namespace {

namespace certificates = net::certificates;

/// Longer waits are cut: the wall clock decides, and it may be set meanwhile.
constexpr auto step_max = std::chrono::hours(1);

struct attempt_state {
  static inline const char* name = "renewal_attempt";
};

error_or<certificates::credential> attempt(const renewal_config& config) {
  auto holder = certificates::key::make_ec();
  if (!holder) return failure(holder.error().message());
  auto request = certificates::make_signing_request(*holder, config.common_name);
  if (!request) return failure(request.error().message());
  const auto lock = config.lock ? config.lock() : nullptr;
  auto got = config.ask(*request);
  if (!got) return tl::make_unexpected(got.error());
  certificates::credential fresh{std::move(got->certificate_pem), *holder};
  if (auto facts = certificates::inspect(fresh.certificate_pem); !facts) return failure(facts.error().message());
  // The code is dropped, because only the cluster may report a removal.
  if (auto kept = config.keep(fresh); !kept) return failure(kept.error().message());
  return fresh;
}

} // namespace

api::time_point renewal_time(const certificates::certificate_facts& facts) {
  auto life = facts.not_after - facts.not_before;
  return std::chrono::time_point_cast<api::duration>(facts.not_before + life * 2 / 3);
}

void renewal_state::wait(std::chrono::seconds time) {
  // Nodes that joined together do not come back together.
  auto spread = std::uniform_int_distribution<std::int64_t>(0, std::max<std::int64_t>(time.count() / 10, 1))(random);
  auto wanted = std::min<std::chrono::seconds>(time + std::chrono::seconds(spread), step_max);
  self->after("schedule", wanted, [this] { schedule(); });
}

void renewal_state::schedule() {
  if (!env->clock_problem().empty()) return wait(std::chrono::seconds(10));
  auto facts = certificates::inspect(config.current.certificate_pem);
  if (!facts) {
    spdlog::error("renewal: certificate_unreadable error=\"{}\"", facts.error().message());
    return renew();
  }
  auto ahead = renewal_time(*facts) - env->now();
  const bool lacks_address = !config.addresses.empty() && facts->ip_addresses != config.addresses;
  if (ahead <= api::duration{0} || lacks_address) return renew();
  wait(std::chrono::ceil<std::chrono::seconds>(ahead));
}

void renewal_state::renew() {
  if (std::exchange(busy, true)) return;
  auto helper = [config = config, to = renewal_actor(self)](stateful<attempt_state, task_actor::base>* worker) {
    const renewal_result result = std::make_shared<error_or<certificates::credential>>(attempt(config));
    actors::notify(to, attempted_atom::value, result);
    worker->quit();
    return no_messages();
  };
  fail_with(spawn_blocking(*self, *env, std::move(helper)), self->address());
}

void renewal_state::succeeded(const certificates::credential& fresh) {
  health::reporter(*self).clear(health::certificate_not_renewed, config.common_name);
  config.current = fresh;
  auto facts = certificates::inspect(fresh.certificate_pem);
  spdlog::info("renewal: certificate_renewed serial={} until={}", facts->serial,
               api::format_time(std::chrono::time_point_cast<api::duration>(facts->not_after)));
  config.use(fresh);
  wait(std::max<std::chrono::seconds>(
    std::chrono::ceil<std::chrono::seconds>(renewal_time(*facts) - env->now()), config.retry));
}

void renewal_state::failed(const error& reason) {
  spdlog::warn("renewal: not_renewed error=\"{}\"", reason.message());
  if (reason.code() == error_code::unauthenticated) return config.removed();
  health::reporter(*self).raise(health::certificate_not_renewed, config.common_name, reason.message());
  // After a change of address, the first attempt often precedes the links and the quorum.
  const auto facts = certificates::inspect(config.current.certificate_pem);
  const bool has_moved = facts && !config.addresses.empty() && facts->ip_addresses != config.addresses;
  wait(has_moved ? std::min(config.retry, std::chrono::seconds(20)) : config.retry);
}

namespace {

api::json::object describe(const renewal_state& s) {
  auto facts = certificates::inspect(s.config.current.certificate_pem);
  auto text = [](auto time) { return api::format_time(std::chrono::time_point_cast<api::duration>(time)); };
  return {{"name", s.config.common_name},
          {"certificateUntil", facts ? text(facts->not_after) : std::string()},
          {"renewalDue", facts ? text(renewal_time(*facts)) : std::string()},
          {"asking", s.busy}};
}

} // namespace

renewal_actor::behavior_type renewal(renewal_state::self_pointer self, environment_ptr env, renewal_config config) {
  self->state.env = std::move(env);
  self->state.config = std::move(config);
  self->state.random = self->state.env->random();
  self->defer("schedule", [self] { self->state.schedule(); });
  tell_state(self, [self] { return describe(self->state); });
  return {
    [=](attempted_atom, const renewal_result& o) {
      self->state.busy = false;
      if (*o) self->state.config.addresses.clear();
      if (*o) self->state.succeeded(**o);
      else self->state.failed(o->error());
    },
  };
}

} // namespace troupe::actors::join
