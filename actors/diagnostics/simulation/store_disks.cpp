#include "actors/diagnostics/simulation/store_disks.hpp"
#include "policies/store/interface/saved_state.hpp"
#include <algorithm>

namespace troupe::actors::simulation {

class store_disks::replica final : public store::replica_storage {
public:
  explicit replica(const store_disks& owner, policies::cluster::replica_identity identity = {})
      : owner_(owner), identity_(identity) {}

  [[nodiscard]] policies::cluster::replica_identity identity() const { return identity_; }

  result<std::shared_ptr<store::shard_files>> open(const store::store_config& config, bool create) override {
    using policies::cluster::replica_action;
    using storage::engine::errc;
    if (!disk && !create) return nullptr;
    const auto action = policies::cluster::action_for({.created_before = bool(disk), .present = disk && !lost});
    if (action == replica_action::create) format(config, {});
    if (!damage().empty()) return tl::unexpected(storage::engine::error{lost ? errc::missing : errc::io, damage()});
    if (closed_) {
      if (!close()) return tl::unexpected(storage::engine::error{errc::locked, "simulated disk"});
      if (auto error = crash(false, random_); !error.empty())
        return tl::unexpected(storage::engine::error{errc::damaged, std::move(error)});
    }
    disk->files()->shard = config.shard;
    disk->files()->identity = identity_;
    disk->files()->disk_level = owner_.level_;
    return disk->files();
  }
  bool close() override {
    release();
    return !disk || disk->files().use_count() == 1;
  }
  void release() override { closed_ = true; }

  result<void> check() override {
    if (lost) disk->files()->note_damage(damage());
    return {};
  }
  result<store::scrub_progress> scrub() override {
    disk->files()->note_damage(damage());
    return {};
  }

  result<void> replace(const store::store_config& config, policies::cluster::replica_identity identity) override {
    auto joining = config;
    joining.join = true;
    format(joining, identity);
    return {};
  }
  result<void> reset_identity() override {
    disk->files()->identity = identity_ = {};
    return {};
  }

  [[nodiscard]] std::string damage() const {
    if (lost) return "the simulated replica is missing";
    return disk && disk->ails() == ailment::bit_rot ? "the simulated replica has a wrong checksum" : "";
  }
  std::string crash(bool power, policies::chaos::chance& random) {
    closed_ = false;
    return disk ? disk->crash(power, random) : "";
  }

  std::unique_ptr<member_disk> disk;
  bool lost = false;

private:
  void format(const store::store_config& config, policies::cluster::replica_identity identity) {
    disk = std::make_unique<member_disk>(config, owner_.lies_);
    if (owner_.ails_ != ailment::bit_rot) disk->ail(owner_.ails_);
    identity_ = identity;
    lost = closed_ = false;
  }

  const store_disks& owner_;
  policies::cluster::replica_identity identity_;
  policies::chaos::chance random_{1};
  bool closed_ = false;
};

store::replica_storages store_disks::storages() {
  return [this](std::uint32_t shard) {
    auto& found = replicas_[shard];
    if (!found) found = std::make_shared<replica>(*this);
    return found;
  };
}

store::shard_files* store_disks::files(std::uint32_t shard) const {
  const auto found = replicas_.find(shard);
  return found != replicas_.end() && found->second->disk ? found->second->disk->files().get() : nullptr;
}

std::vector<std::uint32_t> store_disks::shards() const {
  std::vector<std::uint32_t> out;
  for (const auto& [shard, each] : replicas_)
    if (each->disk) out.push_back(shard);
  return out;
}

std::unique_ptr<store_disks> store_disks::copy() const {
  auto out = std::make_unique<store_disks>(lies_);
  for (const auto shard : shards()) {
    const auto& original = *replicas_.at(shard);
    auto disk = original.lost ? nullptr : original.disk->copy();
    if (!disk) return nullptr;
    out->insert(shard, std::move(disk), original.identity());
  }
  return out;
}

void store_disks::insert(std::uint32_t shard, std::unique_ptr<member_disk> disk,
                         policies::cluster::replica_identity identity) {
  auto& added = replicas_[shard] = std::make_shared<replica>(*this, identity);
  added->disk = std::move(disk);
}

std::string store_disks::crash(bool power, policies::chaos::chance& random) {
  for (const auto& [shard, each] : replicas_)
    if (auto error = each->crash(power, random); !error.empty()) return error;
  return {};
}

void store_disks::ail(ailment kind) {
  ails_ = kind;
  for (const auto shard : shards())
    replicas_.at(shard)->disk->ail(kind);
}

void store_disks::lose(std::optional<std::uint32_t> shard) {
  for (const auto each : shards())
    if (shard.value_or(each) == each) replicas_.at(each)->lost = true;
}

void store_disks::restore() {
  for (const auto& [shard, each] : replicas_)
    each->lost = false;
}

bool store_disks::is_damaged() const { return files() != nullptr && !replicas_.at(0)->damage().empty(); }

bool store_disks::needs_restart() const {
  return std::ranges::any_of(shards(), [this](std::uint32_t shard) {
    return replicas_.at(shard)->damage().empty() && !files(shard)->damage().empty();
  });
}

} // namespace troupe::actors::simulation
