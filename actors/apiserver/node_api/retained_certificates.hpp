#pragma once
#include "actors/framework/informer/interface.hpp"

namespace troupe::actors::node_api {

/// Keeps the certificate and key of a Secret that has left the informer until its deletion is confirmed, because the
/// informer also omits unreadable Secrets. Passwords and CAs are not kept: an unreadable version may revoke access.
class retained_certificates {
public:
  /// Applies an update of Secrets, and returns the keys that are newly retained.
  [[nodiscard]] std::vector<api::object_key> apply(const informer::update& update);
  [[nodiscard]] api::object_ptr find(const api::object_key& key) const { return retained_.find(key); }
  void release(const api::object_key& key) { retained_.erase(key); }
  /// Returns the informer's Secrets together with the retained ones.
  [[nodiscard]] api::object_table secrets() const;

private:
  api::object_table readable_, retained_;
};

} // namespace troupe::actors::node_api
