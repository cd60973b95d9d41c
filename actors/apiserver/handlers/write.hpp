#pragma once
#include "actors/apiserver/handlers/view.hpp"
#include "actors/apiserver/operation.hpp"
#include "actors/apiserver/worker.hpp"
#include "policies/apiserver/pipeline/write.hpp"
#include <memory>
#include <vector>

namespace troupe::actors::apiserver {

/// The objects that admission can see: those from the informers, and those that were read for one write.
class looked_up final : public policies::admission::lookup {
public:
  explicit looked_up(const admission_view& shown) : shown_(shown) {}
  void add(const api::group_resource& type, api::object_ptr object) { own_.emplace_back(type, std::move(object)); }
  [[nodiscard]] api::object_ptr find(const api::group_resource& type, const api::object_key& key) const override {
    for (auto& [of, object] : own_)
      if (of == type && object->key() == key) return object;
    return shown_.find(type, key);
  }
  [[nodiscard]] std::vector<api::object_ptr> list(const api::group_resource& type, std::string_view ns) const override {
    return shown_.list(type, ns);
  }

private:
  const admission_view& shown_;
  std::vector<std::pair<api::group_resource, api::object_ptr>> own_;
};

/// One attempt to write an object.
struct write {
  write(operation_ptr o, object_handle before, api::json::object b, const admission_view& view, const worker_env& env,
        policies::admission::permission may);

  /// The stored object, or null on create.
  [[nodiscard]] const api::object* old() const { return current.pointer().get(); }
  [[nodiscard]] const api::json::object* old_body() const { return current ? &current->body() : nullptr; }

  operation_ptr op;
  object_handle current;
  std::shared_ptr<api::json::object> body;
  looked_up found;
  policies::pipeline::write_context context;
  policies::pipeline::update_outcome outcome = policies::pipeline::update_outcome::store;
  api::result<void> creatable; ///< As in Kubernetes, this error is reported only if admission and validation pass.
};
using write_ptr = std::shared_ptr<write>;

} // namespace troupe::actors::apiserver
