#include "policies/diagnostics/chaos/order.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::chaos {
namespace {

error_or<order> read(const char* text) { return read_order(api::json::parse(text).as_object()); }

TEST(read_order, takes_what_a_node_can_do_to_itself) {
  struct good {
    const char *text, *says;
  };
  for (auto& [text, says] : {
           good{R"({"fault":"crash","forMs":7})", "crash"},
           good{R"({"fault":"containerKill"})", "containerKill"},
           good{R"({"fault":"pause","forMs":600000})", "pause for 10m"},
           good{R"({"fault":"cut","forMs":5,"addresses":["10.0.0.2","10.244.1.0/24"]})",
                "cut from 10.0.0.2 10.244.1.0/24 for 5ms"},
           good{R"({"fault":"slowActor","forMs":5,"byMs":20,"actor":"informer"})",
                "slowActor informer by 20ms for 5ms"},
           good{R"({"fault":"slowActor","forMs":5,"byMs":20,"actor":"mirror"})", "slowActor informer by 20ms for 5ms"},
           good{R"({"fault":"skew","forMs":5,"byMs":-20})", "skew by -20ms for 5ms"},
           good{R"({"fault":"loss","forMs":5000,"byMs":20,"addresses":["10.0.0.2"]})",
                "loss from 10.0.0.2 of 20% for 5s"},
       }) {
    auto o = read(text);
    ASSERT_TRUE(o) << text << ": " << o.error();
    EXPECT_EQ(describe(*o), says);
    auto again = read_order(document_of(*o));
    ASSERT_TRUE(again) << again.error();
    EXPECT_EQ(describe(*again), says);
  }
}

TEST(read_order, names_what_is_wrong) {
  struct bad {
    const char *text, *why;
  };
  for (auto& [text, why] : {
           bad{R"({})", "\"\" is not a known fault"},
           bad{R"({"fault":"fire"})", "\"fire\" is not a known fault"},
           bad{R"({"fault":"power","forMs":5})", "a node cannot inject power into itself"},
           bad{R"({"fault":"skew","forMs":5,"byMs":-9223372036854775808})",
               "skew needs a clock offset of at most 3600000 ms in either direction"},
           bad{R"({"fault":"pause"})", "a fault must last from 1 to 600000 ms"},
           bad{R"({"fault":"pause","forMs":600001})", "a fault must last from 1 to 600000 ms"},
           bad{R"({"fault":"pause","forMs":-1})", "a fault must last from 1 to 600000 ms"},
           bad{R"({"fault":"slowDisk","forMs":5})", "slowDisk needs a delay from 1 to 10000 ms"},
           bad{R"({"fault":"slowDisk","forMs":5,"byMs":10001})", "slowDisk needs a delay from 1 to 10000 ms"},
           bad{R"({"fault":"skew","forMs":5})", "skew needs a clock offset of at most 3600000 ms in either direction"},
           bad{R"({"fault":"slowActor","forMs":5,"byMs":5})", "slowActor needs an actor kind"},
           bad{R"({"fault":"loss","forMs":5,"addresses":["10.0.0.2"]})", "loss needs a percentage from 1% to 100%"},
           bad{R"({"fault":"loss","forMs":5,"byMs":101})", "loss needs a percentage from 1% to 100%"},
           bad{R"({"fault":"isolate","forMs":5})", "isolate needs from 1 to 2000 addresses of other nodes"},
           bad{R"({"fault":"cut","forMs":5,"addresses":["10.0.0.2 }; flush"]})", "a cut needs IPv4 addresses"},
           bad{R"({"fault":"cut","forMs":5,"addresses":[7]})", "a cut needs IPv4 addresses"},
       }) {
    auto o = read(text);
    ASSERT_FALSE(o) << text;
    EXPECT_EQ(o.error().message(), why);
  }
}

} // namespace
} // namespace troupe::policies::chaos
