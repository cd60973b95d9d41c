#include "actors/apiserver/outbound/stock_kubelet.hpp"
#include "actors/apiserver/outbound/kubelet_stream.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "policies/metrics/interface/summary.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::actors::outbound {

namespace {

/// The target becomes part of a request line, and may come from a host that is less trusted than this one.
bool is_page_target(std::string_view target) {
  return target.starts_with('/') && std::ranges::none_of(target, [](unsigned char c) { return c <= ' '; });
}

} // namespace

untyped_promise stock_kubelet_state::get(const kubelet_connection& to, std::string target, on_page then) {
  const auto id = ++last_id;
  const auto promise = promises[id] = self->make_untyped_promise();
  if (!http) http = to.client();
  auto finish = [this, id, to, then = std::move(then)](const auto& response) {
    const auto waiting = promises.extract(id);
    response ? then(waiting.mapped(), *response) : waiting.mapped().deliver(to.failure(response.error()));
  };
  http->send({.target = std::move(target)},
             [me = weak_handle<io_task_actor>(self), finish = std::move(finish)](auto response) {
               run_in(me, [finish, response = std::move(response)] { finish(response); });
             });
  return promise;
}

stock_kubelet_actor::behavior_type stock_kubelet(stock_kubelet_state::self_pointer self, const kubelet_connection& to) {
  tell_state(self, [self, at = to.endpoint] {
    return api::json::object{{"node", at.node},
                             {"address", at.address},
                             {"port", at.port},
                             {"verifiesCertificate", at.verify},
                             {"requests", self->state.promises.size()}};
  });
  return {
      [=](open_atom, const shared<streams::request>& wanted, const caf::actor& peer) -> caf::result<caf::actor> {
        const auto promise = self->make_promise<caf::actor>();
        const auto stream = self->spawn(kubelet_stream, to, *wanted, peer);
        self->request(stream, std::chrono::seconds(30), open_atom::value)
            .then([=] { promise.deliver(any_actor(stream).handle()); },
                  [=](caf::error& error) { promise.deliver(error); });
        return promise;
      },
      [=](read_atom, const std::string& target) -> caf::result<std::uint32_t, std::string, std::string> {
        if (!is_page_target(target)) return make_error(errc::invalid_argument, "the path is invalid");
        return self->state.get(to, target, [](const untyped_promise& promise, const auto& page) {
          promise.deliver(static_cast<std::uint32_t>(page.status), std::string(page.fields.find("content-type")),
                          page.body);
        });
      },
      [=](stats_atom) -> caf::result<std::string> {
        return self->state.get(
            to, "/stats/summary?only_cpu_and_memory=true",
            [to](const untyped_promise& promise, const net::http::client_response& page) {
              if (page.status != 200) return promise.deliver(to.failure(page));
              boost::system::error_code invalid;
              const auto summary = api::json::parse(page.body, invalid);
              if (invalid)
                return promise.deliver(make_error(errc::runtime_failed, "the kubelet's summary is not valid JSON"));
              promise.deliver(api::json::serialize(policies::metrics::usage_in_summary(to.endpoint.node, summary)));
            });
      },
      [=](make_atom, const std::string&, std::int64_t) -> caf::result<void> {
        return make_error(errc::invalid_argument,
                          fmt::format("node {} runs a stock kubelet, which cannot mount volumes of local.troupe.dev; "
                                      "use another StorageClass, or run the pod on a Troupe node",
                                      to.endpoint.node));
      },
      [](remove_atom, const std::string&) {},
      [](status_atom, const std::string&, const std::string&) {},
      [](const io_task& work) { work.run(); },
  };
}

} // namespace troupe::actors::outbound
