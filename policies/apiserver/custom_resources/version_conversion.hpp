#pragma once
#include "policies/api/object.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/apiserver/routing/destination.hpp"
#include "policies/text/error.hpp"
#include <span>

namespace troupe::policies::custom_resources {

/// Whether only the definition's webhook can bring this document into the version of `to`.
[[nodiscard]] bool needs_webhook(const schema::descriptor& to, const api::json::object& body) noexcept;

/// Whether an object has field managers whose version differs from that of `type` by a conversion webhook.
[[nodiscard]] bool has_converted_managers(const schema::descriptor& type, const api::object& object);

/// Returns the object in the version of `to`, without the fields that this version lacks. Only stored versions add
/// defaults. If the object needs the conversion webhook, call that first.
[[nodiscard]] api::object_ptr in_version_of(const schema::descriptor& to, const api::object_ptr& object);
/// The same for a document that is about to be stored.
[[nodiscard]] api::json::object in_version_of(const schema::descriptor& to, api::json::object body);

/// One call of a conversion webhook.
class conversion_review {
public:
  /// `uid` tells its answer from others. Field management converts without `apply_defaults`, because a default would
  /// hide that a field was removed.
  conversion_review(schema::descriptor_ptr to, std::vector<api::object_ptr> objects, std::string uid,
                    bool apply_defaults = true);

  [[nodiscard]] routing::destination destination() const;
  /// A ConversionReview with those of the objects that need it.
  [[nodiscard]] std::string request() const;
  /// All objects in their order, from the webhook's answer or from why there is none.
  [[nodiscard]] api::result<std::vector<api::object_ptr>> objects(const error_or<std::string>& answer) const;

private:
  [[nodiscard]] error_or<std::vector<api::object_ptr>> read(std::string_view answer) const;

  schema::descriptor_ptr to_;
  std::vector<api::object_ptr> objects_;
  std::vector<std::size_t> sent_; ///< places in `objects_`
  std::string uid_;
};

} // namespace troupe::policies::custom_resources
