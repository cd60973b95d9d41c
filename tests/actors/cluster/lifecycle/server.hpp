#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/cluster/lifecycle/check_in.hpp"
#include "actors/cluster/lifecycle/node_join.hpp"
#include "actors/cluster/lifecycle/step.hpp"
#include "actors/process/local_host.hpp"
#include "actors/process/version.hpp"
#include "net/certificates/files.hpp"
#include "net/certificates/signing_request.hpp"
#include "net/http/server.hpp"
#include "policies/cluster/interface/join_messages.hpp"
#include "policies/framework/identity.hpp"
#include "policies/text/error.hpp"
#include <filesystem>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <mutex>
#include <unistd.h>

namespace troupe::actors::cluster {

namespace certificates = net::certificates;
namespace joining = policies::joining;

inline certificates::validity now_on() { return {std::chrono::system_clock::now()}; }
inline certificates::credential make_ca() {
  return certificates::make_authority("troupe-ca", now_on(), certificates::system_random()).value();
}

/// What a control-plane node looks like to one who wants to join. It shows `shown`, and its certificate is of `signer`.
class fake_control_plane {
public:
  struct request {
    std::string path, body, client;
  };
  fake_control_plane(certificates::credential shown, const certificates::credential& signer) : ca_(std::move(shown)) {
    auto pair =
        certificates::issue(signer, {.common_name = "kube-apiserver", .dns_names = {"kubernetes"}, .server = true},
                            now_on(), certificates::system_random())
            .value();
    net::http::server_config c;
    c.tls = net::tls::context::server({pair.certificate_pem, pair.key.private_pem(), signer.certificate_pem}).value();
    server_ = net::http::server::start(std::move(c), [this](net::http::request r, net::http::responder to) {
                serve(r, to);
              }).value();
  }

  [[nodiscard]] joining::address address() const { return {"127.0.0.1", server_->port()}; }
  [[nodiscard]] std::string string_for(const certificates::credential& ca) const {
    return joining::encode(
        {{address()}, certificates::public_key_hash(ca.certificate_pem).value(), "bcd246", "SECRET"});
  }
  [[nodiscard]] std::vector<request> seen(std::string_view path) {
    std::scoped_lock hold(mutex_);
    std::vector<request> out;
    for (auto& r : seen_)
      if (r.path == path) out.push_back(r);
    return out;
  }
  /// Answers everything but the question for the CA, when set.
  void refuse(int code, std::string message) {
    std::scoped_lock hold(mutex_);
    code_ = code;
    message_ = std::move(message);
  }
  /// The serving certificate stays valid for the previous CA, as during a rotation.
  void issue_from(const certificates::credential& next) {
    std::scoped_lock hold(mutex_);
    ca_ = next;
  }
  /// Makes it behave like a release without placement.
  void downgrade() {
    std::scoped_lock hold(mutex_);
    older_ = true;
  }
  /// Sets the components in the record that renewals return.
  void assign(std::string_view components) {
    std::scoped_lock hold(mutex_);
    assigned_ = {policies::cluster::known_components(components), {}, assigned_.generation + 1};
  }

private:
  void serve(const net::http::request& r, const net::http::responder& to) {
    std::scoped_lock hold(mutex_);
    seen_.push_back({r.path, r.body, r.peer->certificate.common_name});
    if (r.path == "/troupe/v1/ca") {
      api::json::object face{{"authority", ca_.certificate_pem}, {"clock", std::time(nullptr)}, {"program", "0.1.0"}};
      if (!older_) face["placement"] = true;
      to.respond(200, {}, api::json::serialize(face));
    } else if (code_ != 200) {
      to.respond(code_, {}, api::json::serialize(api::json::object{{"kind", "Status"}, {"message", message_}}));
    } else {
      to.respond(200, {}, r.path == "/troupe/v1/join" ? join(r.body) : renew(r.body));
    }
  }
  [[nodiscard]] std::string sign(const std::string& asked, const policies::cluster::node_record& n) const {
    auto key = certificates::verify_signing_request(asked).value();
    const auto subject = policies::cluster::subject_of({n.id, n.name, n.control_plane});
    return certificates::issue_for(ca_, key,
                                   {subject.common_name, subject.organizations, subject.dns_names, {}, false, true},
                                   now_on(), certificates::system_random())
        .value();
  }
  [[nodiscard]] policies::cluster::node_record first() const {
    return {1, "host1", true, true, "127.0.0.1", 6440, server_->port(), "10.9.0.0/24", "0.1.0", 1, false};
  }
  [[nodiscard]] std::string join(const std::string& body) const {
    auto r = joining::decode_join_request(body).value();
    policies::cluster::node_record node{7,          r.name,        r.control_plane, r.worker, r.address, r.link_port,
                                        r.api_port, "10.9.1.0/24", r.program,       1,        false};
    if (r.placed && !older_) node.place(r.components());
    joining::join_reply reply{node,
                              {"id", "10.9.0.0/16", "10.8.0.0/16", "10.8.0.10", "cluster.local"},
                              sign(r.signing_request, node),
                              ca_.certificate_pem,
                              {},
                              {},
                              {first(), node}};
    if (node.has(policies::cluster::component::apiserver)) {
      reply.authority_key = ca_.key.private_pem();
      reply.service_account_key = "SA";
    }
    return joining::encode(reply);
  }
  [[nodiscard]] std::string renew(const std::string& body) const {
    auto r = joining::decode_renew_request(body).value();
    auto node = first();
    node.id = 7;
    node.version = r.program;
    node.link_port = r.link_port;
    node.place(assigned_.components);
    node.placed = older_ ? std::nullopt : std::optional(assigned_);
    joining::renew_reply reply{node, {}, ca_.certificate_pem, {first(), node}};
    if (assigned_.generation == 1) reply.nodes[0].address = "127.0.0.2"; // A reassigned node must reach it again.
    if (!r.signing_request.empty()) reply.certificate = sign(r.signing_request, node);
    if (r.wants_keys && node.has(policies::cluster::component::apiserver)) {
      reply.authority_key = ca_.key.private_pem();
      reply.service_account_key = "SA";
    }
    return joining::encode(reply);
  }

  certificates::credential ca_;
  std::mutex mutex_;
  std::vector<request> seen_;
  bool older_ = false;
  policies::cluster::placement assigned_{policies::cluster::worker_components};
  int code_ = 200;
  std::string message_;
  std::unique_ptr<net::http::server> server_;
};

/// The data directory of a node that is to join.
struct machine {
  cluster_config config;
  machine() {
    config.instance = fmt::format("jt{}", ::getpid());
    config.data_dir = ::testing::TempDir() + "troupe-" + config.instance;
    config.node_name = "host7";
    config.node_ip = "127.0.0.1";
    config.link_address = config.options.edit<apiserver::listener_options>().address = "127.0.0.1";
    config.link_port = config.api_port = 0;
    std::filesystem::remove_all(config.data_dir);
    std::filesystem::create_directories(config.data_dir);
  }
  ~machine() {
    std::error_code error;
    std::filesystem::remove_all(config.data_dir, error);
    std::filesystem::remove("/run/troupe/" + config.instance + ".json", error);
  }
  [[nodiscard]] std::string file(const std::string& name) const {
    return certificates::load(std::filesystem::path(config.data_dir) / name).value_or("");
  }
  [[nodiscard]] error_or<cluster_config> join(const std::string& text, std::string_view roles = "worker") const {
    join_options o;
    o.join = text;
    o.components = policies::cluster::parse_components(roles).value();
    o.limit = std::chrono::seconds(2);
    return run_blocking(join_cluster({local_host()}, config, o));
  }
};

/// Returns the state that the lifecycle's steps get on this machine.
inline running_node running_as(const cluster_config& config) {
  return {.context = {local_host()}, .process = std::make_shared<process_control>(), .config = config, .serving = true};
}

inline bool requests_restart(const step_ptr& step, running_node node) {
  node.process->requested = process_exit::none;
  return run_blocking(step->run(node)) && node.process->requested == process_exit::restart;
}

inline join::standing standing_in_cluster(const cluster_config& config, node_list* records = nullptr) {
  const auto received = [records](const node_list& list) {
    if (records != nullptr) *records = list;
  };
  return run_blocking(ask_standing({local_host()}, config, received)).value();
}

} // namespace troupe::actors::cluster
