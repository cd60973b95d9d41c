#include "actors/framework/base/inspect.hpp"
#include "policies/text/encoding.hpp"
#include <caf/message_view.hpp>
#include <caf/scheduled_actor.hpp>
#include <caf/sec.hpp>
#include <caf/type_nr.hpp>

namespace troupe::actors {

void tell_state(caf::scheduled_actor* self, std::function<api::json::object()> describe) {
  self->set_default_handler(
    [describe = std::move(describe)](caf::scheduled_actor*, caf::message_view& m) -> caf::result<caf::message> {
      auto& content = m.content();
      if (content.size() != 1 || content.type_nr(0) != caf::type_nr<caf::atom_value>::value ||
          content.get_as<caf::atom_value>(0) != inspect_atom::value)
        return caf::sec::unexpected_message;
      return caf::make_message(text::valid_utf8(api::json::serialize(describe())));
    });
}

} // namespace troupe::actors
