#include "actors/controller_manager/stock_nodes.hpp"
#include "actors/controller_manager/bindings.hpp"
#include "policies/api/views/certificates_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/interface/service_ranges.hpp"
#include "policies/controller_manager/certificates/bootstrap_token.hpp"
#include "policies/controller_manager/node/pod_cidr.hpp"

namespace troupe::actors::controller {

namespace {

void enqueue_undecided_requests(const tables& view, const enqueue& add) {
  for (const auto& request : view.of(controllers::signing_requests_type))
    if (certificatesv1::certificate_signing_request(*request).status().conditions().empty()) add(request->key());
}

bool changes_addresses(const informer::change& c) {
  const auto addresses = [](const api::object& node) { return corev1::node(node).status().addresses(); };
  return !c.before || !c.after || !text::equal_json(addresses(*c.before).document(), addresses(*c.after).document());
}

} // namespace

binding cluster_info(std::string authority) {
  static const api::group_resource config_maps{"", "configmaps"}, secrets{"", "secrets"};
  return {.name = "bootstrap-signer",
          .types = {config_maps, secrets},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables&, const enqueue& add) {
                const auto& object = *(c.after ? c.after : c.before);
                if (type == secrets ? controllers::is_bootstrap_token(object)
                                    : object.ns() == "kube-public" && object.name() == "cluster-info")
                  add(controllers::cluster_info_key);
              },
          .plan =
              [authority = std::move(authority)](const tables& view, const api::object_key&, api::time_point now) {
                return controllers::plan_cluster_info({view.of(config_maps), view.of(secrets), view.members, authority},
                                                      now);
              },
          .member_keys = [](const tables&, const enqueue& add) { add(controllers::cluster_info_key); }};
}

binding node_approval(controllers::certificate_maker maker, controllers::reserved_names reserved) {
  return {.name = "certificatesigningrequest-approving",
          .types = {controllers::signing_requests_type, nodes, policies::strategy::ranges_type},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
                if (type == controllers::signing_requests_type)
                  own_key(c, add);
                else if (type != nodes || changes_addresses(c))
                  enqueue_undecided_requests(view, add);
              },
          .plan =
              [maker = std::move(maker), reserved = std::move(reserved)](const tables& view, const api::object_key& key,
                                                                         api::time_point now) {
                return controllers::plan_node_approval({view.of(controllers::signing_requests_type), view.of(nodes),
                                                        view.of(policies::strategy::ranges_type), view.members,
                                                        reserved, maker},
                                                       key, now);
              },
          .member_keys = enqueue_undecided_requests};
}

binding pod_cidrs(const std::string& cluster_cidr) {
  return {.name = "node-ipam",
          .types = {nodes},
          .keys =
              [cluster_cidr](const api::group_resource&, const informer::change& c, const tables&, const enqueue& add) {
                if (c.after && controllers::lacks_pod_cidr(*c.after, cluster_cidr)) add(c.after->key());
              },
          .plan =
              [cluster_cidr, offers = std::make_shared<controllers::pod_cidr_offers>()](
                  const tables& view, const api::object_key& key, api::time_point) {
                return controllers::plan_pod_cidr({view.of(nodes), view.members, cluster_cidr}, key, *offers);
              },
          .member_keys =
              [cluster_cidr](const tables& view, const enqueue& add) {
                for (const auto& node : view.of(nodes))
                  if (controllers::lacks_pod_cidr(*node, cluster_cidr)) add(node->key());
              }};
}

} // namespace troupe::actors::controller
