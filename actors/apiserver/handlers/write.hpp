#pragma once
#include "actors/apiserver/worker.hpp"
#include "policies/apiserver/pipeline/write.hpp"
#include <functional>
#include <memory>
#include <span>
#include <vector>

/// The way of a write: stages, one after another, each of which may wait for other actors. None is repeated for want of
/// something to look at; only who loses a race begins anew.
namespace troupe::actors::apiserver {

/// What admission may look at: what the informers show, and what was read for this write.
class looked_up final : public policies::admission::lookup {
public:
  explicit looked_up(const admission_view& shown) : shown_(shown) {}
  void add(const api::group_resource& type, api::object_ptr object) { own_.emplace_back(type, std::move(object)); }
  [[nodiscard]] api::object_ptr find(const api::group_resource& type, const api::object_key& key) const override;
  [[nodiscard]] std::vector<api::object_ptr> list(const api::group_resource& type, std::string_view ns) const override {
    return shown_.list(type, ns);
  }

private:
  const admission_view& shown_;
  std::vector<std::pair<api::group_resource, api::object_ptr>> own_;
};

struct write;
using write_ptr = std::shared_ptr<write>;
/// Does its part and then calls `proceed`, at once or later, or ends the operation.
using stage = void (*)(worker_state& w, const write_ptr& x);

/// A write on its way.
struct write {
  write(worker_state& w, operation_ptr o, object_handle now, api::json::object b);

  operation_ptr op;
  object_handle current; ///< what is there; null: the object is new
  std::shared_ptr<api::json::object> body;
  looked_up found;
  policies::pipeline::write_context context;
  policies::pipeline::update_outcome outcome = policies::pipeline::update_outcome::store;
  std::span<const stage> left{}; ///< stages still to come
  std::function<void()> done{};  ///< after the last one; may be empty
};

void proceed(worker_state& w, const write_ptr& x);

/// Writes a decoded object, or a new version of `current`, and answers.
void write_object(worker_state& w, const operation_ptr& op, const object_handle& current, api::json::object body);
/// Admission of a body that is posted to a subresource; `about` is the object that it speaks of, if any.
void admit_posted(worker_state& w, const operation_ptr& op, api::json::object body, const object_handle& about,
                  std::function<void(api::json::object)> then);

// Stages that have a file of their own.
void look_up(worker_state& w, const write_ptr& x);                ///< look_up.cpp
void charge_quota(worker_state& w, const write_ptr& x);           ///< quota.cpp
void allocate(worker_state& w, const write_ptr& x);               ///< services.cpp
void check_grant(worker_state& w, const write_ptr& x);            ///< grants.cpp
void check_parameter_rights(worker_state& w, const write_ptr& x); ///< policy_parameters.cpp
void warn_of_pods(worker_state& w, const write_ptr& x);           ///< pod_security.cpp
void ask_mutating_webhooks(worker_state& w, const write_ptr& x);  ///< webhook_stages.cpp, as the next two
void ask_validating_webhooks(worker_state& w, const write_ptr& x);
void ask_about_posted(worker_state& w, const write_ptr& x);

} // namespace troupe::actors::apiserver
