#pragma once
#include "actors/diagnostics/inspector/inspector.hpp"
#include "tests/support/actor_fixture.hpp"
#include <gmock/gmock.h>

namespace troupe::actors::inspector {

namespace json = api::json;
using namespace std::chrono_literals;

struct silent_state { static inline const char* name = "silent"; caf::response_promise open; };
inline caf::behavior silent(stateful<silent_state>* self) {
  return {[=](call_atom, const std::string&) { return self->state.open = self->make_response_promise(); },
          [=](stop_atom) { self->quit(make_error(errc::storage_failed)); }};
}

struct inspector_test : actor_fixture {
  inspector_actor one = own(sys.spawn(inspector, dir, inspector_config{1, "host1"}));

  /// The answer to a question of another node's inspector.
  json::object ask(const json::object& question, caf::timespan wait = 0s) {
    self->send(one, call_atom::value, json::serialize(question));
    run();
    pass(wait);
    json::object out;
    self->receive([&](const std::string& text) { out = json::parse(text).as_object(); },
                  [&](caf::error& e) { ADD_FAILURE() << text_of(e); },
                  caf::after(0s) >> [] { ADD_FAILURE() << "no answer"; });
    return out;
  }
  policies::inspection::node_sample actors(bool all = false) {
    return policies::inspection::read_node(ask({{"what", "actors"}, {"all", all}}));
  }
  static const policies::inspection::actor_sample* find(const policies::inspection::node_sample& s,
                                                        std::string_view name) {
    for (auto& a : s.actors)
      if (a.shown_name() == name) return &a;
    return nullptr;
  }
};

} // namespace troupe::actors::inspector
