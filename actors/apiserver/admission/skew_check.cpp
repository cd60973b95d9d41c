#include "actors/apiserver/admission/skew_check.hpp"
#include "actors/framework/base/error.hpp"
#include <fmt/format.h>

namespace troupe::actors::apiserver {

task<error_or<>> skew_check::check_versions() {
  if (env_.steady_now() < upgraded_until_) co_return error_or<>();
  if (!stores_.first()) throw status_error{api::service_unavailable("the store is not available; retry in a moment")};
  store::mvcc::range_request request;
  request.keys = store::mvcc::key_range::prefix(std::string(policies::cluster::node_records_prefix));
  request.skip_count = true;
  const auto found = co_await stores_.range(stores_.first(), request);
  std::vector<policies::cluster::node_record> hosts;
  for (const auto& entry : found->kvs) {
    auto host = policies::cluster::decode_node_record(*entry->value);
    if (!host) co_return failure(fmt::format("the version in {} is unreadable", entry->key), host.error());
    hosts.push_back(std::move(*host));
  }
  if (auto upgraded = policies::pipeline::check_control_plane_upgraded(hosts); !upgraded) co_return upgraded;
  upgraded_until_ = env_.steady_now() + std::chrono::seconds(2);
  co_return error_or<>();
}

task<> skew_check::admit(operation& op, std::string name, std::vector<policies::pipeline::newer_feature> features) {
  const auto upgraded = co_await check_versions();
  if (upgraded) co_return;
  const auto& obstacle = upgraded.error();
  for (const auto& feature : features) {
    if (feature.is_rejected)
      throw status_error{api::forbidden(op.type->storage, name,
                                        fmt::format("{} is not available, because {}", feature.name, obstacle))};
    op.notes.warnings.push_back(fmt::format("{} may be ignored or dropped, because {}", feature.name, obstacle));
  }
}

} // namespace troupe::actors::apiserver
