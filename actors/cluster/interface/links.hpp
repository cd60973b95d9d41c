#pragma once
#include <caf/meta/type_name.hpp>
#include <cstdint>
#include <string>

namespace troupe::actors::link {

/// The state of one link. The links actor responds to `status_atom` with a vector of these.
struct link_view {
  std::uint64_t node = 0;
  std::string name, address;
  bool up = false;
  std::string error; ///< why it is not up, if it is for this node to dial
  std::string remote{}; ///< The host and port at the other end of the connection. It is not serialized.
};

template <class Inspector> typename Inspector::result_type inspect(Inspector& f, link_view& x) {
  return f(caf::meta::type_name("link_view"), x.node, x.name, x.address, x.up, x.error);
}

} // namespace troupe::actors::link
