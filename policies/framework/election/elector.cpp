#include "policies/framework/election/elector.hpp"
#include "policies/framework/election/term.hpp"
#include <algorithm>
#include <limits>

namespace troupe::policies::election {

namespace {

api::json::object spec_of(const lease_record& record) {
  return {{"holderIdentity", record.holder},
          {"leaseDurationSeconds", record.duration_seconds},
          {"acquireTime", api::format_micro_time(record.acquired)},
          {"renewTime", api::format_micro_time(record.renewed)},
          {"leaseTransitions", record.transitions}};
}

api::time_point time_in(const api::object& lease, std::string_view member) {
  return api::parse_time(api::string_at(lease.spec(), {member})).value_or(api::time_point{});
}

} // namespace

lease_record record_of(const api::object& lease) {
  return {std::string(api::string_at(lease.spec(), {"holderIdentity"})),
          api::int_at(lease.spec(), {"leaseDurationSeconds"}), time_in(lease, "acquireTime"),
          time_in(lease, "renewTime"), api::int_at(lease.spec(), {"leaseTransitions"})};
}

api::json::object new_lease(std::string_view name, const lease_record& record) {
  return {{"apiVersion", "coordination.k8s.io/v1"},
          {"kind", "Lease"},
          {"metadata", {{"name", name}, {"namespace", "kube-system"}}},
          {"spec", spec_of(record)}};
}

api::json::object changed_lease(const api::object& before, const lease_record& record) {
  auto out = before.body();
  // The server keeps the history of the fields itself.
  api::erase_at(out, {"metadata", "managedFields"});
  out["spec"] = spec_of(record);
  return out;
}

void elector::know(const api::object_ptr& lease, std::int64_t revision, instant now) {
  known_ = true;
  lease_ = lease;
  revision_ = revision;
  changed_at_ = now;
  record_ = lease ? record_of(*lease) : lease_record{};
}

bool elector::observed(const api::object_ptr& lease, std::int64_t revision, instant now) {
  const auto version_of = [](const api::object_ptr& each) { return each ? each->revision() : 0; };
  if (known_ && (revision <= revision_ || version_of(lease) == version_of(lease_))) return false;
  const auto last_renewal = record_.renewed;
  know(lease, revision, now);
  if (!lease || term_of(lease->body()) != term_) leading_ = false;
  // A new leader of the store rewrites the Lease, which does not show that its holder is alive.
  if (record_.renewed == last_renewal) return true;
  auto gone = gone_.find(record_.holder);
  if (gone == gone_.end() || now <= gone->second.at + config_.settle) return true;
  if (gone->second.doubted) gone_.erase(gone);
  else gone->second = {now, true};
  return true;
}

void elector::process_gone(const std::string& identity, instant now) {
  gone_.insert_or_assign(identity, ended{now});
  suspected_until_ = now + config_.suspicion;
}

bool elector::resigned() const noexcept { return resigned_ && !writing_ && !leading_ && !own(); }

instant elector::renewal_due() const {
  if (renewed_at_ + config_.suspect_period <= suspected_until_) return renewed_at_ + config_.suspect_period;
  return renewed_at_ + config_.renew_period;
}

instant elector::free_at(instant now) const {
  const bool defers = std::ranges::any_of(other_ranks_, [this](const auto& other) { return other.second < rank_; });
  if (!lease_ || record_.holder.empty() || own()) return defers ? changed_at_ + config_.unfit_delay : now;
  auto at = changed_at_ + std::chrono::seconds(record_.duration_seconds);
  auto gone = gone_.find(record_.holder);
  if (gone != gone_.end()) at = std::min(at, gone->second.at + config_.hand_over);
  if (const auto other = other_ranks_.find(record_.holder); other != other_ranks_.end() && rank_ < other->second) {
    const bool is_impaired = other->second == health::host_rank::impaired;
    at = std::min(at, changed_at_ + (is_impaired ? config_.impaired_timeout : config_.unavailable_timeout));
  }
  return defers ? at + config_.unfit_delay : at;
}

election_step elector::write(lease_record record, instant now) {
  writing_ = true;
  renewing_ = leading_;
  asked_at_ = now;
  auto next = (leading_ ? renewed_at_ : now) + config_.renew_deadline;
  if (!lease_) return {election_step::kind::create, new_lease(config_.lease, record), next};
  return {election_step::kind::update, changed_lease(*lease_, record), next};
}

void elector::expire(instant now) {
  if (now >= renewed_at_ + config_.renew_deadline) leading_ = false;
}

election_step elector::next(instant now, api::time_point wall) {
  expire(now);
  auto deadline = renewed_at_ + config_.renew_deadline;
  if (writing_) return {election_step::kind::wait, {}, leading_ ? deadline : now + config_.renew_deadline};
  // The API rejects a counter that does not fit into 32 bits.
  const bool can_count = lease_ && record_.transitions < std::numeric_limits<std::int32_t>::max();
  lease_record wanted{config_.identity, config_.lease_duration.count(), wall, wall,
                      can_count ? record_.transitions + 1 : 0};
  if (resigned_) {
    leading_ = false;
    if (!own() || now < not_before_) return {election_step::kind::wait, {}, std::max(not_before_, now)};
    // As client-go's ReleaseOnCancel leaves it.
    wanted.holder.clear();
    wanted.duration_seconds = 1;
    wanted.transitions = record_.transitions;
    return write(std::move(wanted), now);
  }
  if (!known_) return {election_step::kind::wait, {}, now + config_.renew_deadline};
  auto due = std::max(leading_ ? renewal_due() : free_at(now), not_before_);
  if (now < due) return {election_step::kind::wait, {}, leading_ ? std::min(due, deadline) : due};
  if (own()) wanted.transitions = record_.transitions;
  // A node that takes its own Lease again begins a new term, because its earlier writes may still be in flight.
  if (leading_) wanted.acquired = record_.acquired;
  else if (own() && wanted.acquired == record_.acquired) wanted.acquired += api::duration(1);
  return write(std::move(wanted), now);
}

void elector::written(const api::object_ptr& lease, instant now) {
  writing_ = false;
  delay_ = {};
  not_before_ = {};
  if (lease->revision() > revision_ || !known_) know(lease, lease->revision(), now);
  if (!renewing_) term_ = term_of(lease->body());
  // A late renewal does not revive a term that has ended.
  const bool current = own() && term_of(lease_->body()) == term_ && (leading_ || !renewing_);
  leading_ = current && !resigned_ && now < asked_at_ + config_.renew_deadline;
  renewed_at_ = asked_at_;
}

void elector::failed(instant now) {
  writing_ = false;
  delay_ = std::clamp(delay_ * 2, config_.retry_min, config_.retry_max);
  not_before_ = now + delay_;
}

} // namespace troupe::policies::election
