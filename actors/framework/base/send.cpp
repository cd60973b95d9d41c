#include "actors/framework/base/send.hpp"
#include "actors/framework/base/stamp.hpp"
#include <caf/mailbox_element.hpp>

namespace troupe::actors {

void internal::notify(caf::abstract_actor* to, caf::message message, caf::execution_unit* context) {
  if (to) to->enqueue(make_mail(nullptr, caf::make_message_id(), std::move(message)), context);
}

} // namespace troupe::actors
