#pragma once
#include "actors/apiserver/audit/writer.hpp"
#include "policies/text/error.hpp"
#include "tests/support/actor_fixture.hpp"

namespace troupe::actors::audit {

/// Lines in memory, or an error.
struct lines : line_sink {
  std::string text, failure;
  error_or<> write(std::string_view more, api::time_point) override {
    if (!failure.empty()) return tl::make_unexpected(failure);
    text += more;
    return {};
  }
  [[nodiscard]] std::vector<api::json::object> events() const {
    std::vector<api::json::object> out;
    for (std::size_t at = 0, end = 0; (end = text.find('\n', at)) != std::string::npos; at = end + 1)
      out.push_back(api::json::parse(text.substr(at, end - at)).as_object());
    return out;
  }
};

struct audit_fixture : actor_fixture {
  journal_ptr log = std::make_shared<journal>(policies::audit::policy{}, env, 10'000);
  std::shared_ptr<lines> out = std::make_shared<lines>();

  void start_writer() {
    own(spawn_writer(*self.ptr(), *env, log, out));
    run();
  }
  static policies::audit::event event(std::string uri) {
    policies::audit::event e;
    e.id = "1";
    e.uri = std::move(uri);
    return e;
  }
};

} // namespace troupe::actors::audit
