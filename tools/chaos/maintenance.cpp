#include "tools/chaos/maintenance.hpp"
#include "actors/cluster/lifecycle/node_keys.hpp"
#include "actors/cluster/settings/host_settings.hpp"
#include "policies/api/list_at.hpp"
#include "policies/cluster/join/key_rotation.hpp"
#include "policies/text/base64.hpp"
#include <fmt/format.h>

namespace troupe::tools::chaos {

namespace {

using policies::cluster::component;

constexpr std::uint64_t maintenance_poll_ms = 500;
constexpr std::string_view sharded_resources[] = {"", "secrets", "leases"};
const actors::apiserver::resource_path secret_type{"", "v1", "secrets"};

/// The first of these restarts the process, and the second only a component.
constexpr std::pair<const char*, component> changed_settings[] = {
    {"tls-san", component::apiserver}, {"node-monitor-grace-period", component::controller_manager}};

/// Returns what must be equal on all hosts that have it.
std::map<std::string, std::string> shared_state_of(const actors::cluster::running_node& node) {
  const auto keys = node.loaded->get();
  std::map<std::string, std::string> out{{"ca.crt", keys->authority_pem}};
  if (node.config.runs(component::apiserver))
    out.insert({{"ca.key", keys->files.authority_key}, {"sa.key", keys->files.service_account_key}});
  auto values = node.config.options.get<actors::cluster::host_settings_ptr>()->current().values;
  for (const auto& [name, user] : changed_settings)
    if (node.config.runs(user)) out[name] = values[name];
  return out;
}

} // namespace

std::uint32_t shard_of(std::string_view resource, const policies::chaos::shape& cluster) {
  for (std::uint32_t shard = 1; shard < cluster.shards; ++shard)
    if (sharded_resources[shard] == resource) return shard;
  return 0;
}

void maintenance::poll(const actors::join::question& request, const std::function<bool(const json::value&)>& is_done) {
  polling_.try_emplace(request.path, "no response");
  admin_.ask(request, [=, this](const actors::join::answer& response) {
    polling_.erase(request.path);
    auto status = api::parse_or_null(response.body);
    if (response.code == 200 && is_done(status)) return;
    for (const auto* bulky : {"settings", "authority"})
      if (status.is_object()) status.get_object().erase(bulky);
    polling_[request.path] = json::serialize(status);
    admin_.resume_after(maintenance_poll_ms, [=, this] { poll(request, is_done); });
  });
}

void maintenance::add_shards() {
  poll({"GET", "store/shards"}, [this](const json::value& status) {
    const auto& shards = api::list_at(status, {"shards"});
    if (shards.empty() || !api::list_at(status, {"moves"}).empty()) return false;
    const auto last = shards.size() - 1;
    const auto next = [this](const json::value&) {
      add_shards();
      return true;
    };
    if (api::list_at(shards.back(), {"types"}).empty())
      poll({"POST", "store/shards/moves",
            json::serialize(json::object{{"type", sharded_resources[last]}, {"to", last}})},
           next);
    else if (shards.size() < run_.scenario().cluster.shards)
      poll({"POST", "store/shards", "{}"}, next);
    else
      return std::ranges::none_of(shards, [](const auto& each) { return api::bool_at(each, {"placing"}); });
    return true;
  });
}

void maintenance::repeat(const policies::chaos::periodic_load& load, void (maintenance::*action)()) {
  if (load.every_ms == 0) return;
  run_.after_about(load.every_ms, [=, this] {
    (this->*action)();
    repeat(load, action);
  });
}

void maintenance::schedule() {
  repeat(run_.load().secrets, &maintenance::write_secret);
  repeat(run_.load().rotations, &maintenance::rotate);
  repeat(run_.load().setting_changes, &maintenance::change_setting);
}

void maintenance::write_secret() {
  const auto name = fmt::format("secret-{}", run_.next_token());
  json::object secret{
      {"apiVersion", "v1"}, {"kind", "Secret"}, {"metadata", {{"name", name}, {"namespace", "default"}}}};
  secret["data"].emplace_object()["value"] = text::encode_base64(name);
  run_.create_object(secret_type, std::move(secret), [this, name](const api_reply&) { secrets_.insert(name); });
}

void maintenance::read_secrets() {
  run_.send_with_retries(
      actors::apiserver::list(actors::apiserver::admin(), secret_type), [this](const api_reply& list) {
        for (const auto& secret : list.items)
          if (api::string_at(secret->body(), {"data", "value"}) == text::encode_base64(secret->name()))
            secrets_.erase(std::string(secret->name()));
        if (!secrets_.empty())
          run_.hold("writes", fmt::format("the acknowledged Secret {} does not read back", *secrets_.begin()));
      });
}

void maintenance::rotate() {
  constexpr std::string_view first_steps[] = {"add-ca", "add-ca", "add-service-account-key", "add-encryption-secret"};
  if (std::exchange(is_rotating_, true)) return;
  const auto first = first_steps[run_.chance().below(std::size(first_steps))];
  advance_rotation(first, run_.chance().percent(20));
}

void maintenance::advance_rotation(std::string_view first_step, bool cancels) {
  poll({"POST", "keys", "{}"}, [=, this](const json::value& status) {
    checks_.expect_trouble(0);
    const auto version = api::int_at(status, {"version"});
    const auto* next = policies::joining::step_after(api::string_at(status, {"step"}));
    const bool cancels_now = cancels && next != nullptr && run_.chance().percent(30);
    if (!cancels_now && !api::list_at(status, {"pending"}).empty()) return false;
    if (next == nullptr && version > key_version_) {
      key_version_ = version;
      is_rotating_ = false;
      ++run_.results().rotations;
      return true;
    }
    json::object request{{"step", next != nullptr ? next->name : first_step},
                         {"after", version},
                         {"canceled", api::bool_at(status, {"canceled"})}};
    if (cancels_now) request["step"] = "cancel";
    admin_.ask({"POST", "keys", json::serialize(request)}, [=, this](const actors::join::answer&) {
      admin_.resume_after(maintenance_poll_ms, [=, this] { advance_rotation(first_step, cancels && !cancels_now); });
    });
    return true;
  });
}

void maintenance::change_setting() {
  if (std::exchange(is_changing_settings_, true)) return;
  const auto which = run_.chance().below(std::size(changed_settings));
  const std::string name = changed_settings[which].first;
  const auto number = run_.chance().between(30, 49); // Hosts do not receive the default, which is 50s.
  const auto value = which == 0 ? fmt::format("api-{}.example", number) : fmt::format("{}s", number);
  const auto has_ended = [=, this](const json::value& status) {
    checks_.expect_trouble(0);
    const auto phase = api::string_at(status, {"phase"});
    if (phase == "Complete") {
      settings_[name] = value;
      ++run_.results().setting_changes;
    }
    if (phase == "Reverted") settings_.erase(name); // The next change tries the value again.
    is_changing_settings_ = phase != "Complete" && phase != "Reverted";
    return !is_changing_settings_;
  };
  json::object request;
  request["set"].emplace_object()[name] = value;
  poll({"POST", "settings", json::serialize(request)}, [=, this](const json::value&) {
    poll({"GET", "settings"}, has_ended);
    return true;
  });
}

void maintenance::verify() {
  poll({"GET", "store"}, [this](const json::value& status) {
    if (!api::list_at(status, {"degraded"}).empty()) return false;
    if (!secrets_.empty()) read_secrets();
    return true;
  });
}

void maintenance::waiting(std::vector<std::string>& out) const {
  for (const auto& [path, response] : polling_)
    out.push_back(fmt::format("/troupe/v1/{} reports {}", path, response));
  auto expected = settings_;
  for (std::uint64_t id = 1; id <= run_.world().size(); ++id) {
    if (run_.world().is_purged(id)) continue;
    const auto* host = run_.world().at(id);
    if (host == nullptr || !host->ready()) {
      const auto& error = run_.world().failure(id);
      out.push_back(fmt::format("{} is not ready{}{}", run_.world().name(id), error.empty() ? "" : ": ", error));
    } else if (out.empty()) {
      for (const auto& [name, value] : shared_state_of(*host->node())) {
        if (expected.try_emplace(name, value).first->second != value)
          out.push_back(fmt::format("{} uses a different {}", host->name(), name));
        if (name.find('.') != std::string::npos &&
            run_.world().node_files(id).load(fmt::format("{}/pki/{}", host->node()->config.data_dir, name)) != value)
          out.push_back(fmt::format("{} has not saved its {}", host->name(), name));
      }
    }
  }
}

} // namespace troupe::tools::chaos
