#include "policies/backup/interface/retention.hpp"
#include "tests/actors/volumes/model/backup_world.hpp"
#include "tests/actors/volumes/model/injected_bug.hpp"
#include "tests/support/random_json.hpp"
#include <deque>
#include <gmock/gmock.h>
#include <spdlog/spdlog.h>

// Runs random sequences of operations and faults, and checks after each step:
//  1. Every backup that is listed as verified restores the content that the model recorded.
//  2. Nothing deletes the last good copy of anything, or changes a backup of another lineage.
//  3. Whatever is unprotected or older than its schedule is reported.
//  4. The backups that have left the destination satisfy the invariants of retention.
// If the destination is a bucket, the production client reaches it, and also:
//  5. No backup is listed as damaged unless a stored file has changed.
//  6. No operation fails because of a temporary fault that ends within three minutes.
namespace troupe::actors::backup {
namespace {

using namespace std::chrono_literals;

class backup_model : public backup_world {
public:
  explicit backup_model(const std::mt19937_64& random) : random_(random) {
    auto& first = clusters_.emplace_back();
    create_claim(first, "a", "a");
    back_up_cluster(first, false);
  }

  /// Half of the runs never change a stored file, so that any reported damage is wrong.
  void choose_bucket() {
    has_bucket_ = true;
    damages_files_ = below(2) == 0;
    node.has_cache = !damages_files_;
    bucket.provider = bucket_providers[below(bucket_providers.size())];
    trace += bucket.provider.name;
  }

  void run(int steps) {
    for (int step = 0; step < steps && !testing::Test::HasFailure(); ++step) {
      time += 1s;
      auto& c = clusters_[below(clusters_.size())];
      trace += fmt::format("\n{}: ", c.lineage.id);
      const auto kind = below(10);
      if (kind < 5)
        operate(c);
      else if (kind < 8)
        change_cluster(c);
      else
        change_destination();
      observe();
      check_reports(c);
    }
    if (!testing::Test::HasFailure()) check_recovery();
  }

  std::string trace;

private:
  struct action {
    const char* name;
    std::function<void()> run;
  };
  using series_id = std::pair<std::string, std::string>; ///< A lineage and a source

  std::size_t below(std::size_t limit) { return random_() % limit; }
  void run_one_of(const std::vector<action>& actions) {
    const auto& chosen = actions[below(actions.size())];
    trace += chosen.name;
    chosen.run();
  }

  void create_claim(model_cluster& c, const std::string& name, const chunks& content) {
    const auto& claim = c.claims[name] = {fmt::format("u{}", ++node.nonce), "n1"};
    c.directories[{claim.node, claim.uid}] = content;
  }
  void write(model_cluster& c) {
    for (auto& [place, content] : c.directories)
      content = content.substr(below(content.size() + 1), 2) + static_cast<char>('a' + below(26));
  }
  static void move(model_cluster& c) {
    for (auto& [name, claim] : c.claims) {
      auto directory = c.directories.extract({claim.node, claim.uid});
      if (!directory) continue;
      directory.key().first = claim.node = claim.node == "n1" ? "n2" : "n1";
      c.directories.insert(std::move(directory));
    }
  }

  void change_cluster(model_cluster& c) {
    const std::string name = below(2) == 0 ? "a" : "b";
    const auto reinstall = [&] {
      std::erase_if(c.directories, [](const auto& each) { return each.first.first == "n1"; });
    };
    const auto toggle = [&] {
      if (c.claims.contains(name)) c.claims[name].selected = !c.claims[name].selected;
    };
    run_one_of({{"create or recreate a PVC", [&] { create_claim(c, name, ""); }},
                {"delete a PVC", [&] { c.claims.erase(name); }},
                {"recreate the namespace", [&] { c.claims.clear(), create_claim(c, name, ""); }},
                {"change the selection", toggle},
                {"move", [&] { move(c); }},
                {"reinstall a node", reinstall},
                {"change the retention", [&] { c.retention = 1 + below(3); }},
                {"step the clock", [&] { c.clock_error = (static_cast<int>(below(3)) - 1) * 480h; }},
                {"step the clock back", [&] { c.clock_error -= 30h; }},
                {"wait", [&] { time += static_cast<int>(below(30)) * 1h; }},
                {"restore the cluster", [&] { restore_cluster(c, c), restore_volumes(c); }},
                {"clone the cluster", [&] { clone(c); }}});
  }

  bool restore_cluster(const model_cluster& source, model_cluster& target) {
    const auto backup = default_backup(files().list(), source.lineage);
    if (!backup || !extract(source, *backup)) return false;
    static_cast<model_objects&>(target) = recorded.at(backup->id).objects;
    target.lineage = target.lineage.child(static_cast<std::uint32_t>(random_()));
    return true;
  }
  void clone(const model_cluster& source) {
    model_cluster copy;
    copy.retention = 1;
    if (clusters_.size() < 2 && restore_cluster(source, copy)) restore_volumes(clusters_.emplace_back(copy));
  }

  std::optional<chunks> restore_checked(const model_cluster& c, const backup_entry& backup) {
    auto content = restore(c, backup);
    EXPECT_EQ(content.has_value(), good_.contains(backup.id)) << backup.id;
    EXPECT_EQ(content.value_or(recorded.at(backup.id).content), recorded.at(backup.id).content);
    return content;
  }
  void restore_any(const model_cluster& c) {
    if (listed_.empty()) return;
    const auto backup = listed_[below(listed_.size())];
    if (!backup.claim.name.empty()) restore_checked(c, backup);
  }

  void restore_volumes(model_cluster& c) {
    for (auto& [name, claim] : c.claims) {
      if (c.directories.contains({claim.node, claim.uid})) continue;
      const auto backup = default_backup(listed_for(claim.uid), c.lineage);
      const std::string other = claim.node == "n1" ? "n2" : "n1";
      if (c.directories.contains({other, claim.uid})) {
        using enum policies::cluster::node_choice;
        const auto entry = backup.value_or(backup_entry());
        EXPECT_FALSE(choose_existing_data(entry, {other}, "", for_one_claim)) << "newer data is ignored";
        EXPECT_NE(choose_existing_data(entry, {other}, other, for_all_claims).has_value(), backup.has_value());
        const auto chosen = choose_existing_data(entry, {other}, other, for_one_claim).value();
        EXPECT_TRUE(chosen.is_reused);
        EXPECT_NE(chosen.warning.empty(), backup.has_value()) << "a newer backup is ignored silently";
        claim.node = other;
      } else if (const auto content = backup ? restore_checked(c, *backup) : std::nullopt) {
        c.directories[{claim.node, claim.uid}] = *content;
      }
    }
  }

  void damage(const std::function<void(const std::string&)>& change) {
    if (!damages_files_) return;
    const auto name = std::next(disk->files.begin(), static_cast<int>(below(disk->files.size())))->first;
    trace += " " + name;
    // Only the user can replace a repository's config and key.
    needs_user_ = needs_user_ || name.ends_with("/config") || name.find("/keys/") != std::string::npos;
    change(name);
  }
  void clear_faults() {
    capacity = unlimited;
    is_read_only = is_unmounted_ = false;
  }
  void change_destination() {
    if (is_read_only || is_unmounted_ || capacity != unlimited || disk->files.empty())
      return run_one_of({{"fix the destination", [&] { clear_faults(); }}});
    const auto corrupt = [&](const std::string& name) {
      if (!disk->files[name].empty()) ++disk->files[name].back();
      unread_.insert(name);
    };
    const auto truncate = [&](const std::string& name) { disk->files[name].resize(disk->files[name].size() / 2); };
    run_one_of({{"unmount", [&] { is_unmounted_ = true; }},
                {"fill", [&] { capacity = used_bytes() + below(1500), reserve = below(2) * 5000; }},
                {"remount read-only", [&] { is_read_only = true; }},
                {"delete", [&] { damage([&](const std::string& name) { disk->files.erase(name); }); }},
                {"truncate", [&] { damage(truncate); }},
                {"corrupt", [&] { damage(corrupt); }}});
  }

  /// The prefix of the files that only this backup, or its repository, has.
  static std::string home_of(const backup_entry& backup) {
    return backup.claim.name.empty() ? backup.id : volumes_folder + repository_folder(backup);
  }
  /// No listing shows changed content, so it is excused until the owner has verified its backups.
  [[nodiscard]] bool has_unread_damage(const backup_entry& backup) const {
    return std::ranges::any_of(unread_, [&](const auto& name) { return name.starts_with(home_of(backup)); });
  }
  void verify_all(model_cluster& c) {
    verify(c);
    for (const auto& backup : backups_of(listed_, c.lineage.id))
      std::erase_if(unread_, [&](const auto& name) { return name.starts_with(home_of(backup)); });
  }

  void run_operation(model_cluster& c, std::string& retired) {
    const auto scheduled = [&] {
      write(c);
      time += interval;
      back_up_cluster(c, true);
      back_up_volumes(c, true);
      maintain_volumes(c);
    };
    const auto retire_parent = [&] {
      if (!c.lineage.ancestors.empty()) retire(c, retired = c.lineage.ancestors.front());
    };
    run_one_of({{"run the schedule", scheduled},
                {"run the schedule", scheduled},
                {"back up the volumes", [&] { write(c), back_up_volumes(c, false); }},
                {"back up the volumes", [&] { write(c), back_up_volumes(c, false); }},
                {"back up the cluster", [&] { back_up_cluster(c, false); }},
                {"verify", [&] { verify_all(c); }},
                {"restore the volumes", [&] { open(c, destination_use::read), restore_volumes(c); }},
                {"restore a copy", [&] { open(c, destination_use::restore), restore_any(c); }},
                {"retire the parent", retire_parent}});
  }

  /// Returns whether an operation may fail because of the bucket.
  bool schedule_bucket_fault() {
    use_bucket();
    if (below(3) == 0) return false;
    const auto& fault = bucket_faults[below(bucket_faults.size())];
    const bool is_long = below(3) == 0;
    const auto spared = below(2) == 0 ? below(10) : below(60);
    bucket.schedule(fault, spared, is_long ? fake_bucket::forever : static_cast<int>(1 + below(180)) * 1s);
    trace += fmt::format("({}{} after {} requests) ", fault.name, is_long ? " for long" : "", spared);
    return is_long || fault.is_permanent;
  }

  void operate(model_cluster& c) {
    observe();
    const auto listed_before = listed_;
    const auto good_before = good_;
    std::map<std::string, std::string> root_disk;
    std::string retired;
    if (is_unmounted_) disk->files.swap(root_disk);
    if (below(4) == 0) changes_until_kill = static_cast<std::int64_t>(below(20));
    const bool may_be_unavailable = has_bucket_ && schedule_bucket_fault();
    try {
      run_operation(c, retired);
    } catch (const killed&) {
      trace += ", killed";
    } catch (const command_error& error) {
      trace += fmt::format(", failed: {:.200}", error.what());
      const bool is_limited = is_read_only || capacity != unlimited;
      const std::string_view message = error.what();
      EXPECT_TRUE(may_be_unavailable || message.find("GET http") == std::string_view::npos) << message;
      EXPECT_TRUE(may_be_unavailable || is_limited || message.find(" http") == std::string_view::npos) << message;
    }
    bucket.recover();
    use(disk);
    changes_until_kill = -1;
    if (is_unmounted_) disk->files.swap(root_disk);
    EXPECT_TRUE(root_disk.empty()) << "a backup went to the root disk";
    observe();
    for (const auto& backup : listed_before) {
      if (!good_before.contains(backup.id) || good_.contains(backup.id)) continue;
      EXPECT_TRUE(backup.lineage == c.lineage.id || backup.lineage == retired) << "another lineage lost " << backup.id;
      const auto own = backups_of(listed_, c.lineage.id, backup.source);
      EXPECT_TRUE(std::ranges::any_of(own, [&](const auto& each) { return is_good(each); }))
          << "the last good copy was " << backup.id;
    }
    check_retention(c, listed_before, retired);
  }

  /// The product asserts the invariants on what it intends to delete. This checks what it has actually deleted.
  void check_retention(const model_cluster& c, const backup_list& before, const std::string& retired) const {
    std::map<series_id, policies::cluster::backup_deletion> deletions;
    for (auto backup : listed_) {
      // The operation may have found the damage only after it had deleted a backup.
      const auto former = std::ranges::find(before, backup.id, &backup_entry::id);
      if (former == before.end() || !former->is_damaged()) backup.health = policies::cluster::backup_health::verified;
      deletions[{backup.lineage, backup.source}].history.push_back(backup);
    }
    for (const auto& backup : before) {
      if (backup.lineage == retired || std::ranges::count(listed_, backup.id, &backup_entry::id) > 0) continue;
      auto& deletion = deletions[{backup.lineage, backup.source}];
      deletion.history.push_back(backup);
      deletion.deleted.push_back(backup);
    }
    for (auto& [series, deletion] : deletions) {
      deletion.lineage = c.lineage.id;
      deletion.retention = c.retention;
      EXPECT_EQ(violated_invariant(deletion).value_or(""), "") << series.second;
    }
  }

  [[nodiscard]] bool is_good(const backup_entry& backup) const {
    return good_.contains(backup.id) || has_unread_damage(backup);
  }
  [[nodiscard]] backup_list listed_for(const std::string& source) const {
    auto found = listed_;
    std::erase_if(found, [&](const backup_entry& each) { return each.source != source; });
    return found;
  }

  /// Lists and restores every backup.
  void observe() {
    if (observed_ == disk->files) return;
    observed_ = disk->files;
    listed_ = list(clusters_.front());
    good_.clear();
    std::map<series_id, std::size_t> last;
    for (const auto& backup : listed_) {
      const auto& expected = recorded.at(backup.id);
      if (extract(clusters_.front(), backup) == expected.content) good_.insert(backup.id);
      EXPECT_TRUE(!backup.is_verified() || is_good(backup)) << backup.id << " is listed, but cannot be restored";
      EXPECT_TRUE(damages_files_ || !backup.is_damaged() || !good_.contains(backup.id))
          << backup.id << " is intact, but listed as damaged: " << backup.problem;
      const auto previous = std::exchange(last[{backup.lineage, backup.source}], expected.number);
      EXPECT_LT(previous, expected.number) << backup.id << " is listed after a newer backup";
    }
  }

  [[nodiscard]] policies::cluster::protection check_report(const model_cluster& c, const model_claim& subject) const {
    const policies::cluster::protection_facts facts{listed_for(subject.uid), c.lineage, interval, subject.selected};
    auto report = assess_protection(facts, now(c));
    const auto own = backups_of(facts.backups, c.lineage.id);
    const bool is_safe = subject.selected && std::ranges::any_of(own, [&](const backup_entry& each) {
                           return is_good(each) && each.taken <= now(c) + 5min && now(c) - each.taken < 16h;
                         });
    EXPECT_TRUE(is_safe || !report.message.empty()) << subject.uid << " is not reported";
    if (report.backup && newest_usable(own)) {
      EXPECT_EQ(report.backup->lineage, c.lineage.id) << "a restore would use the data of another cluster";
    }
    return report;
  }
  /// Returns the messages about the cluster and about the volumes that can be backed up.
  std::string check_reports(const model_cluster& c) const {
    auto messages = check_report(c, {"host"}).message;
    for (const auto& [name, claim] : c.claims) {
      const auto report = check_report(c, claim);
      if (claim.selected && c.directories.contains({claim.node, claim.uid})) messages += report.message;
    }
    return messages;
  }

  /// Without faults, the schedule must protect everything again by itself, and delete the expired backups.
  void check_recovery() {
    if (needs_user_) return;
    clear_faults();
    if (has_bucket_) use_bucket();
    auto& c = clusters_.front();
    open(c, destination_use::accept);
    time += 2 * interval;
    std::string error;
    for (int attempt = 0; attempt < 3; ++attempt, time += 5min) {
      try {
        back_up_cluster(c, true);
        back_up_volumes(c, true);
        error.clear();
      } catch (const command_error& failure) {
        error = failure.what();
      }
      maintain_volumes(c);
    }
    use(disk);
    observe();
    EXPECT_EQ(error + check_reports(c), "") << "the backups did not recover";
    for (const auto& [name, claim] : c.claims) {
      const auto own = backups_of(listed_, c.lineage.id, claim.uid);
      EXPECT_LE(std::ranges::count_if(own, &backup_entry::is_verified), static_cast<int>(c.retention));
    }
  }

  std::mt19937_64 random_;
  std::deque<model_cluster> clusters_;
  bool is_unmounted_ = false, needs_user_ = false, has_bucket_ = false, damages_files_ = true;
  std::set<std::string> unread_;
  std::map<std::string, std::string> observed_;
  backup_list listed_;
  std::set<std::string> good_; ///< The IDs of the listed backups that restore their content
};

TEST(backup_model_test, keeps_its_invariants) {
  spdlog::set_level(spdlog::level::off);
  random_json::for_seeds(100, [](const std::mt19937_64& random) {
    backup_model model(random);
    EXPECT_NO_THROW(model.run(40));
    EXPECT_FALSE(HasFailure()) << model.trace;
  });
}

TEST(backup_model_test, keeps_its_invariants_in_a_bucket) {
  spdlog::set_level(spdlog::level::off);
  random_json::for_seeds(40, [](const std::mt19937_64& random) {
    backup_model model(random);
    model.choose_bucket();
    EXPECT_NO_THROW(model.run(40));
    EXPECT_FALSE(HasFailure()) << model.trace;
  });
}

TEST(backup_model_test, retention_stops_before_it_prunes_the_last_backup) {
  spdlog::set_level(spdlog::level::off);
  // The model's own checks would fail this test if the backup was already gone.
  const auto violation = first_violation_with(policies::mutations::bug::pruned_last_backup,
                                              [](const std::mt19937_64& random) { backup_model(random).run(40); });
  EXPECT_THAT(violation, testing::HasSubstr("retention keeps"));
}

struct failed_backup_test : testing::Test, backup_world {
  failed_backup_test() {
    c.claims["a"] = {"u", "n"};
    c.retention = 5;
    save("abc");
    save("def");
    capacity = used_bytes() + (2 * fake_restic::pack_bytes) + 500;
    reserve = 2000;
  }
  void save(const chunks& content) {
    c.directories[{"n", "u"}] = content;
    back_up_volumes(c, false);
  }
  model_cluster c;
};

TEST_F(failed_backup_test, a_lower_retention_frees_space_before_the_backup) {
  EXPECT_THROW(save("ghi"), command_error);
  c.retention = 1;
  save("jkl");
  ASSERT_EQ(list(c).size(), 1U);
  EXPECT_EQ(extract(c, list(c)[0]), "jkl");
}

TEST_F(failed_backup_test, a_backup_that_does_not_fit_leaves_room_for_smaller_ones) {
  EXPECT_THROW(save("ghijkl"), command_error);
  save("m");
  EXPECT_EQ(list(c).size(), 3U);
}

TEST_F(failed_backup_test, a_backup_that_restic_rejects_marks_the_earlier_ones) {
  for (auto& [name, content] : disk->files)
    if (name.find("/u/index/") != std::string::npos) ++content.back();
  EXPECT_THROW(save("a"), command_error);
  EXPECT_TRUE(std::ranges::all_of(list(c), &backup_entry::is_damaged));
}

} // namespace
} // namespace troupe::actors::backup
