#include "actors/runtime/cri/network_file.hpp"
#include "actors/runtime/cri/backend.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/cni/network.hpp"
#include "policies/api/json.hpp"
#include <filesystem>

namespace troupe::actors::cri {

namespace files = runtime::files;

namespace {

/// Runtimes take the first file by name.
std::string file_name(const runtime::pod_network& network) {
  return "10-" + network.description(network.cidr()).name + ".conflist";
}

} // namespace

std::string network_directory(const google::protobuf::Map<std::string, std::string>& info) {
  constexpr std::string_view usual = "/etc/cni/net.d";
  auto config = info.find("config");
  if (config == info.end()) return std::string(usual);
  return std::string(api::string_at(api::parse_or_null(config->second), {"cni", "confDir"}, usual));
}

error_or<> check_network(net::cri::client& client) {
  const auto status = client.call(v1::StatusRequest{});
  if (!status) return failure(text_of(status.error()));
  for (const auto& condition : status->status().conditions())
    if (condition.type() == "NetworkReady") {
      if (condition.status()) return {};
      if (!condition.message().empty()) return failure(condition.message());
    }
  return failure("the runtime does not report a ready network");
}

error_or<> write_network_file(const std::string& directory, runtime::pod_network& network) {
  auto own = file_name(network);
  for (auto& name : files::names(directory))
    if (net::cni::is_other_network_file(name) && name != own) return {};
  if (auto ready = network.prepare(); !ready) return ready;
  auto wanted = api::json::serialize(net::cni::network_list(network.description(network.cidr())));
  auto path = directory + "/" + own;
  if (files::read(path) == wanted) return {};
  if (auto made = files::make_directories(directory); !made) return made;
  return files::write(path, wanted, 0644);
}

void remove_network_file(const std::string& directory, const runtime::pod_network& network) {
  std::error_code ignored;
  std::filesystem::remove(directory + "/" + file_name(network), ignored);
}

} // namespace troupe::actors::cri
