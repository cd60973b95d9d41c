#include "tests/policies/apiserver/defaulting/defaults_table.hpp"

namespace troupe::policies::defaulting {

TEST(pod_template, gets_the_defaults_of_a_pod_spec_but_not_those_of_a_pod) {
  run_defaults("v1", "PodTemplate",
               {{"empty spec", R"({"template":{"spec":{}}})",
                 R"({"template":{"spec":{"restartPolicy":"Always","enableServiceLinks":null}}})"}});
}

} // namespace troupe::policies::defaulting
