#include "actors/controller_manager/readable_check.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/apiserver/interface/unreadable.hpp"

namespace troupe::actors::controller {

namespace {

/// The list fails if any object in its scope is unreadable, whatever the limit.
apiserver::call_ptr short_list(const policies::schema::descriptor& type, std::string_view ns) {
  auto request = *apiserver::list(apiserver::component("system:kube-controller-manager"),
                                  {type.gvk.group, type.gvk.version, type.resource.resource}, ns);
  request.query = {{"limit", "1"}, {"resourceVersion", "0"}};
  return share(std::move(request));
}

/// Conversion comes after decoding, and a type that is not served has no dependents that could be changed.
bool is_readable(const apiserver::reply& list) {
  return list.ok() || list.code == 404 || apiserver::is_conversion_webhook_failure(list);
}

} // namespace

void readable_check::set_informer(const api::group_resource& type, const informer::dated_informer_actor& provider) {
  if (policies::pipeline::informers_may_omit_unreadable(type)) types_[type].source = provider;
}

void readable_check::invalidate(const api::group_resource& type) {
  const auto found = types_.find(type);
  if (found == types_.end()) return;
  ++found->second.updates;
  found->second.readable = false;
}

task<> readable_check::confirm(const policies::schema::registry& types, std::string ns, caf::timespan timeout) {
  std::vector<const policies::schema::descriptor*> unconfirmed;
  for (const auto& [name, state] : types_)
    if (const auto* type = state.readable ? nullptr : types.find_stored(name); type && (type->namespaced || ns.empty()))
      unconfirmed.push_back(type);
  for (const auto* type : unconfirmed)
    co_await confirm_type(*type, ns, timeout);
}

task<> readable_check::confirm_type(const policies::schema::descriptor& type, std::string ns, caf::timespan timeout) {
  if (!types_.contains(type.storage)) co_return;
  const auto before = types_.at(type.storage);
  const apiserver::client server(self_, server_, timeout);
  if (!server_ || !before.source) throw request_error(make_error(errc::unavailable, type.storage.text()));
  auto list = co_await server.execute(short_list(type, ""));
  const bool everywhere = list->ok();
  if (!is_readable(*list) && !ns.empty()) list = co_await server.execute(short_list(type, ns));
  if (!is_readable(*list))
    throw request_error(make_error(errc::storage_failed, type.storage.text().append(": ").append(list->message())));
  // The informer may not have sent an object that has just become readable.
  const informer::client source(self_, before.source, timeout);
  co_await source.wait_for_revision(list->revision);
  if (const auto now = types_.find(type.storage); now != types_.end() && now->second.updates == before.updates)
    now->second.readable = everywhere;
}

} // namespace troupe::actors::controller
