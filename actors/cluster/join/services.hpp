#pragma once
#include "actors/cluster/join/context.hpp"
#include "policies/cluster/join/admission.hpp"
#include "policies/text/error.hpp"

// The registrar has one service per subject and one coroutine per operation. An operation that fails throws
// `rejection`, or `request_error` if the store did not respond. The request outlives the operation.
namespace troupe::actors::join {

class registrar_service {
public:
  explicit registrar_service(const registrar_context& context) : context_(context) {}

protected:
  const registrar_context& context_;
};

/// Admits nodes and renews their certificates.
class join_service : public registrar_service {
public:
  using registrar_service::registrar_service;
  task<answer> authority() const;
  task<answer> join(const question& request);
  task<answer> renew(const question& request) const;
  /// Issues a certificate to a worker that missed a CA rotation. Its private key identifies it, because the holder of
  /// a dropped CA could forge its old certificate.
  task<answer> catch_up(const question& request);

private:
  policies::joining::failure_limit failures_;
};

struct token_service : registrar_service {
  using registrar_service::registrar_service;
  task<answer> list() const;
  task<answer> create(const question& request) const;
  task<answer> remove(std::string id) const;
};

/// Lists and removes nodes, and cleans up after removals that other hosts began.
class node_service : public registrar_service {
public:
  using registrar_service::registrar_service;
  task<answer> list() const;
  task<answer> remove(std::string name) { return remove(std::move(name), registry_session(context_)); }
  void records_changed(const shared<node_list>& records);
  void objects_changed(const informer::update& update);
  [[nodiscard]] const std::multiset<std::string>& pending_removals() const { return pending_removals_; }

private:
  task<answer> remove(std::string name, registry_session session);
  task<> remove_deleted_node(std::string name);
  task<> expire_leaving_mark(policies::cluster::node_record node);

  shared<node_list> records_;                           ///< Null until the membership has reported
  std::map<std::uint64_t, std::int64_t> leaving_marks_; ///< The last reported `leaving` of each node
  std::multiset<std::string> pending_removals_;         ///< These wait for the deletion of their API objects.
};

/// Shows the members of the store, and changes its leader and its number of voters.
struct store_service : registrar_service {
  using registrar_service::registrar_service;
  task<answer> show() const;
  task<answer> tolerance() const;
  task<answer> transfer_leadership(const question& request) const;
  task<answer> set_voters(const question& request) const;
  task<answer> check(const question& request) const;
};

struct shard_service : registrar_service {
  using registrar_service::registrar_service;
  task<answer> show() const;
  task<answer> change(const question& request) const;
};

struct encryption_service : registrar_service {
  using registrar_service::registrar_service;
  task<answer> show() const;
  task<answer> change(const question& request) const;
  task<answer> rewrite_values(const question& request) const;
};

class key_service : public registrar_service {
public:
  using registrar_service::registrar_service;
  task<answer> show() const;
  task<answer> rotate(const question& request) const;
  task<answer> take_backup() const;
  /// Follows the links of the nodes, and reports those that are behind.
  void records_changed(const node_list& records, const dependencies& needs);

private:
  [[nodiscard]] std::set<std::uint64_t> offline_nodes() const;

  std::map<std::uint64_t, caf::actor_clock::time_point> unlinked_since_; ///< The maximum while a node is linked
};

struct component_service : registrar_service {
  using registrar_service::registrar_service;
  task<answer> list() const;
  task<answer> change(const question& request) const;
};

/// Deletes a node's Lease and Node. Fails if the Node remains.
task<error_or<>> delete_node_objects(const registrar_context& context, std::string name);
/// The stored type that a user means by "pods", "leases" or "leases.coordination.k8s.io"; empty if there is none.
[[nodiscard]] std::string stored_type(const policies::schema::registry& types, std::string_view wanted);

} // namespace troupe::actors::join
