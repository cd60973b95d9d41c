#include "actors/apiserver/interface/extension.hpp"
#include "policies/apiserver/pipeline/route.hpp"

namespace troupe::actors::apiserver {

api::status wrong_method() { return policies::pipeline::method_refused(); }

} // namespace troupe::actors::apiserver
