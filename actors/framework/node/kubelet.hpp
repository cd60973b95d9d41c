#pragma once
#include "actors/framework/base/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/message.hpp"
#include "actors/framework/directory/role.hpp"
#include "actors/framework/streams/interface.hpp"
#include <caf/typed_actor.hpp>
#include <cstdint>
#include <string>

namespace troupe::actors::kubelet {

/// The agent of one node. Directory role: "kubelet/" + node name.
using kubelet_actor = caf::typed_actor<
  /// Opens a session; the actor given is the client's end. Answers with the node's end, or fails with an error whose
  /// context is the text for the user: "container web not found in pod p_default".
  caf::replies_to<open_atom, shared<streams::request>, caf::actor>::with<caf::actor>,
  /// Why the node's pods do not reach all that they should: a reason and a message for its status. Empty: they do.
  caf::reacts_to<status_atom, std::string, std::string>,
  /// Makes the directory of a volume, which may take so many bytes (0: any number), or grows it. One that is there
  /// stays as it is. The error's context is a text for the user.
  caf::reacts_to<make_atom, std::string, std::int64_t>,
  /// Removes it with all that is in it; what is not there is fine.
  caf::reacts_to<remove_atom, std::string>,
  /// A page of the kubelet, by path and query: code, type and text of the answer.
  caf::replies_to<read_atom, std::string>::with<std::uint32_t, std::string, std::string>,
  /// What the node and its pods use, as objects of metrics.k8s.io (policies/kubelet/stats/api_objects.hpp).
  caf::replies_to<stats_atom>::with<std::string>>;

class kubelet_client : public basic_client<kubelet_actor> {
public:
  using basic_client::basic_client;
  /// The caller becomes the client's end of the session.
  auto open_session(shared<streams::request> session) const {
    return request(open_atom::value, std::move(session), caller());
  }
  auto create_volume(const std::string& name, std::int64_t size) const { return request(make_atom::value, name, size); }
  auto remove_volume(const std::string& name) const { return request(remove_atom::value, name); }
  auto read_page(const std::string& target) const { return request(read_atom::value, target); }
  auto usage() const { return request(stats_atom::value); }
};

/// Classifies an error of `create_volume`. Older nodes identify this case only by its text.
[[nodiscard]] inline bool is_invalid_volume_name(const caf::error& reason) {
  return user_text(reason).ends_with("is not a valid volume name");
}

} // namespace troupe::actors::kubelet

namespace troupe::actors::roles {
inline auto kubelet_of(std::string_view node) {
  return typed_role<kubelet::kubelet_actor>("kubelet/" + std::string(node));
}
} // namespace troupe::actors::roles
