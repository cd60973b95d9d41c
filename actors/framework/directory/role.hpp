#pragma once
#include "actors/framework/base/atoms.hpp"
#include <caf/actor.hpp>
#include <caf/typed_actor.hpp>
#include <string>
#include <utility>

namespace troupe::actors {

/// A name in the directory, and the interface of its providers. Declare each role beside its interface, in the
/// namespace `roles`. Hosts of different versions exchange the names, so they must not change.
template <class Handle> class typed_role {
public:
  explicit typed_role(std::string name) : name_(std::move(name)) {}
  [[nodiscard]] const std::string& name() const { return name_; }

private:
  std::string name_;
};

/// Sends each subscriber the current value, and then every change. The role documents the message.
using publisher_actor = caf::typed_actor<caf::reacts_to<watch_atom, caf::actor>>;

} // namespace troupe::actors
