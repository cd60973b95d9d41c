#include "tools/chaos/scenario_run.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/text/strings.hpp"
#include "tools/options/text_file.hpp"
#include <csignal>
#include <fmt/format.h>

namespace troupe::tools::chaos {

namespace {

volatile std::sig_atomic_t stop_requested = 0;

extern "C" void note_interrupt(int number) {
  stop_requested = 1;
  std::signal(number, SIG_DFL);
}

} // namespace

void catch_interrupts() {
  for (int number : {SIGINT, SIGTERM})
    std::signal(number, note_interrupt);
}

bool interrupted() noexcept { return stop_requested != 0; }

std::string verify_writes(const policies::chaos::store_history& history, const std::vector<written>& acknowledged,
                          const std::vector<written>& refused) {
  policies::chaos::write_ledger ledger;
  for (auto& write : acknowledged)
    ledger.acknowledged(write.key, write.at, write.token, write.after);
  for (auto& write : refused)
    ledger.refused(write.key, write.token);
  return ledger.verify(history);
}

scenario_run::scenario_run(const policies::chaos::scenario& what, std::uint64_t seed, const std::string& ns)
    : scenario_(what), chance_(seed * 31 + 7), key_prefix_("/registry/configmaps/" + ns + "/") {
  report_.seed = seed;
}

void scenario_run::at(std::uint64_t ms, std::function<void()> action) { plan_.emplace(ms, timer{std::move(action)}); }

void scenario_run::in_any_case_at(std::uint64_t ms, std::function<void()> action) {
  plan_.emplace(ms, timer{std::move(action), true});
}

void scenario_run::after_about(std::uint64_t mean_ms, std::function<void()> action) {
  at(now_ms() + mean_ms / 2 + chance_.below(mean_ms), std::move(action));
}

void scenario_run::run_due_timers() {
  while (!plan_.empty() && plan_.begin()->first <= now_ms())
    plan_.extract(plan_.begin()).mapped().action();
}

void scenario_run::violated(const std::string& what, const std::string& check) {
  if (!report_.violation.empty()) return;
  report_.violation = fmt::format("at {} ms: {}", now_ms(), what);
  if (!report_.live) report_.check = check;
}

void scenario_run::hold(const std::string& check, const std::string& wrong) {
  if (!wrong.empty() && policies::chaos::checks(scenario_, check)) violated(wrong, check);
}

void scenario_run::forget_writes() {
  done_.clear();
  refused_.clear();
  newest_.clear();
  for (auto& each : clients_)
    each.known.clear();
}

std::string scenario_run::register_name(std::uint32_t key) { return fmt::format("register-{}", key); }
std::string scenario_run::app_name(std::uint32_t number) { return fmt::format("web-{}", number); }

std::string scenario_run::summary(std::vector<std::string> reasons) {
  constexpr std::size_t reasons_max = 6;
  if (const auto count = reasons.size(); count > reasons_max) {
    reasons.resize(reasons_max);
    reasons.push_back(fmt::format("and {} more", count - reasons_max));
  }
  return text::join(reasons, "; ");
}

void scenario_run::work() {
  for (std::size_t i = 0; working_ && i < clients_.size(); ++i)
    if (!clients_[i].busy && clients_[i].next_ms <= now_ms()) use_register(i);
}

/// A write is either unconditional, or requires the revision that the client saw last.
void scenario_run::use_register(std::size_t number) {
  auto& c = clients_[number];
  c.next_ms = now_ms() + chance_.below(scenario_.load.registers.every_ms * 2 + 1);
  const auto key = static_cast<std::uint32_t>(chance_.below(scenario_.load.registers.keys));
  const bool write = !chance_.percent(40);
  const auto send = connect();
  if (!send) return;
  c.busy = true;
  operation call{.client = number, .key = register_name(key), .call_ms = now_ms()};
  json::object patch;
  if (write) {
    call.token = fmt::format("token-{}-{}.", number, ++tokens_);
    patch["data"].emplace_object()[field_of(number)] = call.token;
    if (auto known = c.known.find(key); known != c.known.end() && chance_.percent(60)) {
      call.after = known->second;
      patch["metadata"].emplace_object()["resourceVersion"] = std::to_string(call.after);
    }
  }
  report_.operations.push_back(call);
  send(call.key, patch, [this, key, index = report_.operations.size() - 1, least = newest_[key]](auto& response) {
    finish(report_.operations[index], key, least, response);
  });
}

/// `least` is the newest revision that any client had seen when the request was sent.
void scenario_run::finish(operation& call, std::uint32_t key, std::int64_t least, const register_response& response) {
  auto& c = clients_[call.client];
  const bool write = !call.token.empty();
  c.busy = false;
  if (write) c.known.erase(key);
  count_response(call, response.code);
  call.return_ms = now_ms();
  if (!response.object) {
    if (!write) {
      if (response.code == 404 && least > 0) hold("writes", call.key + " was lost");
    } else if ((response.code >= 400 && response.code < 500) || !response.sent) {
      ++report_.refused;
      call.result = operation::outcome::refused;
      refused_.push_back({key_prefix_ + call.key, call.token});
    } else {
      ++report_.unknown;
    }
    return;
  }
  const auto revision = response.revision;
  ++(write ? report_.acknowledged : report_.reads);
  if (write && revision <= least)
    hold("writes", fmt::format("a write of {} got revision {} after {} was seen", call.key, revision, least));
  if (!write && revision < least)
    hold("writes",
         fmt::format("a read of {} returned revision {} after {} was acknowledged", call.key, revision, least));
  newest_[key] = std::max(newest_[key], revision);
  c.known[key] = call.revision = revision;
  call.result = operation::outcome::done;
  if (write) return done_.push_back({key_prefix_ + call.key, call.token, revision, call.after});
  if (const auto* data = api::object_at(*response.object, {"data"})) call.data = *data;
  for (auto& field : call.data)
    if (auto* token = field.value().if_string())
      done_.push_back({key_prefix_ + call.key, std::string(*token), revision});
}

void scenario_run::count_response(const operation& call, int code) {
  const auto now = now_ms();
  if (report_.seconds.size() <= now / 1'000) report_.seconds.resize(now / 1'000 + 1);
  auto& s = report_.seconds[now / 1'000];
  if (code == 0 || code >= 500) {
    ++s.failed;
    return;
  }
  ++(call.token.empty() ? s.reads : s.writes);
  s.sum_ms += now - call.call_ms;
  s.slowest_ms = std::max(s.slowest_ms, now - call.call_ms);
  if (call.token.empty()) return;
  if (now > last_write_ms_ + gap_min_ms) report_.gaps.push_back({last_write_ms_, now});
  last_write_ms_ = now;
}

error_or<policies::documents::document> load_document(const std::string& file) {
  return read_bytes(file).and_then([&](const std::string& bytes) {
    return policies::documents::document::read(bytes).map_error(
        [&](const auto& fault) { return error(fault.text(file)); });
  });
}

error_or<policies::chaos::scenario> load_scenario(const std::string& file) {
  const auto document = load_document(file);
  if (!document) return tl::make_unexpected(document.error());
  return scenario_in(*document, file);
}

error_or<policies::chaos::scenario> scenario_in(const policies::documents::document& document,
                                                const std::string& file) {
  auto out = policies::chaos::read_scenario(document);
  if (!out) return failure(fmt::format("{}", file), out.error());
  return out;
}

} // namespace troupe::tools::chaos
