#include "actors/framework/base/stamp.hpp"
#include "actors/framework/base/activation.hpp"
#include <caf/actor_control_block.hpp>
#include <caf/message.hpp>
#include <typeinfo>
#include <utility>

namespace troupe::actors {

namespace {

/// Holds either a message or an element that CAF has created.
class stamped_mail final : public caf::mailbox_element {
public:
  stamped_mail(caf::strong_actor_ptr from, caf::message_id id, caf::message body)
      : caf::mailbox_element(std::move(from), id, {}), body_(std::move(body)) {}
  explicit stamped_mail(caf::mailbox_element_ptr inner)
      : caf::mailbox_element(std::move(inner->sender), inner->mid, std::move(inner->stages)), inner_(std::move(inner)) {
  }

  caf::type_erased_tuple& content() override {
    if (inner_) return inner_->content();
    return body_;
  }
  const caf::type_erased_tuple& content() const override {
    if (inner_) return std::as_const(*inner_).content();
    // A message would forward each call to its data.
    if (const auto& data = body_.cvals()) return *data;
    return body_;
  }
  caf::message move_content_to_message() override {
    return inner_ ? inner_->move_content_to_message() : std::move(body_);
  }
  caf::message copy_content_to_message() const override {
    if (inner_) return inner_->copy_content_to_message();
    return body_;
  }

  message_stamp stamp;

private:
  caf::message body_;
  caf::mailbox_element_ptr inner_;
};

void set_stamp_origin(stamped_mail& mail, const caf::actor_control_block& receiver) {
  const auto& thread = tracing::state_of_thread();
  if (thread.delivery) {
    mail.stamp = *thread.delivery;
    return;
  }
  mail.stamp.cause = tracing::current();
  mail.stamp.sender = tracing::current_sender();
  if (thread.actor.kind || !mail.sender) return;
  mail.stamp.sender.id = mail.sender->id();
  if (mail.sender.get() == &receiver) {
    mail.stamp.sender.kind = "timer";
  } else if (mail.sender->node() != receiver.node()) {
    mail.stamp.sender.kind = "remote";
    mail.stamp.node = mail.sender->node();
  }
}

} // namespace

caf::mailbox_element_ptr make_mail(caf::strong_actor_ptr sender, caf::message_id id, caf::message content) {
  return caf::mailbox_element_ptr(new stamped_mail(std::move(sender), id, std::move(content)));
}

message_stamp* stamp_of(caf::mailbox_element& mail) noexcept {
  return typeid(mail) == typeid(stamped_mail) ? &static_cast<stamped_mail&>(mail).stamp : nullptr;
}

const message_stamp* stamp_of(const caf::mailbox_element& mail) noexcept {
  return stamp_of(const_cast<caf::mailbox_element&>(mail));
}

message_stamp& add_stamp(caf::mailbox_element_ptr& mail, const caf::actor_control_block& receiver) {
  if (!stamp_of(*mail)) mail = caf::mailbox_element_ptr(new stamped_mail(std::move(mail)));
  auto& stamped = static_cast<stamped_mail&>(*mail);
  if (!stamped.stamp.sender.kind) set_stamp_origin(stamped, receiver);
  stamped.stamp.enqueued = std::chrono::steady_clock::now();
  return stamped.stamp;
}

delivery_scope::delivery_scope(const tracing::context& cause, tracing::sender_info sender, caf::node_id node)
    : outer_(std::exchange(tracing::state_of_thread().delivery, &origin_)) {
  origin_.cause = cause;
  origin_.sender = {sender.id, sender.kind ? sender.kind : "remote"};
  origin_.node = std::move(node);
}

delivery_scope::~delivery_scope() { tracing::state_of_thread().delivery = outer_; }

} // namespace troupe::actors
