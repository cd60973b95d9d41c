#pragma once
#include "policies/api/json.hpp"
#include "policies/text/error.hpp"
#include "tools/chaos/live/api.hpp"
#include "tools/chaos/live/evidence.hpp"
#include "tools/chaos/live/given.hpp"
#include "tools/chaos/live/hosts.hpp"
#include "tools/chaos/live/rest.hpp"
#include <cstdint>
#include <string>
#include <vector>

namespace troupe::tools::chaos::live {

// Where the load of a run is in the API: what it does belongs to nobody else.

inline const std::string load_namespace = "chaos-load", load_path = "/api/v1/namespaces/" + load_namespace,
                         config_maps_path = load_path + "/configmaps", pods_path = load_path + "/pods",
                         apps_path = "/apis/apps/v1/namespaces/" + load_namespace,
                         deployments_path = apps_path + "/deployments",
                         config_map_keys = "/registry/configmaps/" + load_namespace + "/";

/// The port on which the image of the pods serves HTTP.
inline constexpr std::uint16_t pod_port = 8080;

struct live_options {
  /// What pods run, if they are containers: an archive, or the name of an image that a running cluster gets by itself.
  /// It answers HTTP on port 8080, as that of `tools/sample/make-image` does.
  std::string image;
  std::string kubeconfig; ///< of a running cluster whose nodes allow chaos; empty: the run makes a cluster
  std::string context;    ///< in that kubeconfig
};

/// A scenario with real processes, on hosts made of namespaces or on a cluster that is there. The seed decides what is
/// asked for and what breaks, and when; the rest is real. One thread does everything.
class live_run final : scenario_run {
public:
  live_run(const policies::chaos::scenario& what, std::uint64_t seed, live_options options);
  ~live_run() override;
  /// Blocks. The error: no cluster could be made, which says nothing about what holds.
  [[nodiscard]] error_or<report> run();

private:
  /// Lists of one type at one revision after another, in place of a watch.
  struct past {
    std::size_t type = 0, span = 0;
    std::int64_t next = 0, upto = 0; ///< revisions
    std::optional<state_at> before;
  };
  /// The watch of one type through one server.
  struct watcher {
    std::size_t type = 0, server = 0;
    std::optional<std::size_t> span;
    std::uint64_t life = 0, since_ms = 0; ///< of this stream: what comes from one before is late
    bool open = false;
    net::http::canceller cancel;
  };

  // live_run.cpp
  [[nodiscard]] std::uint64_t now_ms() const override;
  bool go_on(const std::function<bool()>& until, std::uint64_t limit_ms);
  void step();
  void skip(const std::string& what);
  void supervise();
  [[nodiscard]] error_or<> start_cluster();
  [[nodiscard]] error_or<> await(std::uint64_t node, const std::string& what, const std::function<bool()>& until);
  [[nodiscard]] error_or<> add_server(std::uint64_t node);
  [[nodiscard]] bool answers(std::size_t server);
  [[nodiscard]] words again(std::uint64_t node) const;
  void plan_faults();
  void come_to_rest();
  void order(node_order what, const std::string& text, std::uint64_t until_ms);
  [[nodiscard]] error_or<> find_cluster();
  [[nodiscard]] error_or<> make_room();
  [[nodiscard]] error_or<> clear_room();
  [[nodiscard]] reply ask(std::size_t server, request what);
  [[nodiscard]] bool ask_until(const request& what, int code);
  [[nodiscard]] bool containers() const { return scenario_.cluster.pods == policies::chaos::pod_kind::embedded; }

  // load.cpp
  void prepare_load();
  [[nodiscard]] register_connection connect() override;
  void roll(std::uint32_t number);
  void churn(std::uint64_t number);
  void sweep();
  void guard(std::uint64_t number);
  void release(const std::string& name);
  void release_all();
  void place_strangers();
  void own_strangers();
  /// Asks one server after another until one has done it.
  void insist(request what, std::function<void(const reply&)> then = {});
  [[nodiscard]] std::size_t any_server() { return chance_.below(servers_->size()); }
  void post(const std::string& path, const json::object& object, std::function<void(const reply&)> then = {});
  /// Returns the only container of a pod, which differs for each revision.
  [[nodiscard]] json::object container_of(const std::string& app, std::uint64_t revision) const;
  [[nodiscard]] error_or<> load_image(std::uint64_t node);
  void place_services();
  void look_at_services();

  // live_run.cpp
  void ask_who_leads();

  // verify.cpp
  void watch_all();
  void attend();
  void list_for(watcher& w);
  void resume(watcher& w);
  void told(watcher& w, api::json::object event);
  [[nodiscard]] bool all_watched(std::int64_t upto) const;
  [[nodiscard]] std::optional<past> next_gap() const;
  void recover();
  void list_past();

  void look();
  [[nodiscard]] std::string waiting() const;
  [[nodiscard]] std::vector<std::string> containers_waiting() const;
  void verify();
  void catch_up();
  void judge();

  std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
  live_options options_;
  policies::chaos::leader_record leaders_;
  std::uint64_t newest_term_ = 0;
  std::set<std::string> namespaces_; ///< The namespaces that the workload has created.
  std::vector<place> nodes_;     ///< 1 to n, those of the control plane first
  std::unique_ptr<hosts> hosts_; ///< null: the cluster was there
  std::shared_ptr<net::http::loop> loop_;
  std::unique_ptr<api_servers> servers_;
  std::string image_;                  ///< its name; empty: pods are hollow
  std::unique_ptr<api_servers> pages_; ///< each service at each host; null without containers
  std::set<std::uint64_t> begun_;                  ///< nodes that belong to the cluster
  std::map<std::uint64_t, std::uint64_t> ended_ms_; ///< when a process ended that nobody had killed
  std::map<std::string, std::uint64_t> released_ms_; ///< by key: when a finalizer was to go; 0: not yet
  std::vector<std::unique_ptr<watcher>> watchers_;
  std::vector<watch_record> records_; ///< one a type
  std::vector<std::int64_t> forgotten_; ///< by type: the revision up to which the store could not tell its past
  std::optional<past> past_;            ///< that is being read
  std::int64_t last_revision_ = 0;      ///< The run is verified up to this revision.
  /// What the cluster looks like as of the last look: lists by type, or who did not answer.
  listed_objects seen_;
  std::string look_failed_ = "not checked yet";
  std::uint64_t looks_ = 0; ///< under way
};

[[nodiscard]] std::int64_t revision_of(const api::json::object& o);

struct leader {
  std::uint64_t term = 0, node = 0;
  std::string name;
};
/// Who says that it leads the store's first shard, of what `troupe inspect store` shows; several may, of different
/// terms.
[[nodiscard]] std::vector<leader> leaders_in(const api::json::object& status);

} // namespace troupe::tools::chaos::live
