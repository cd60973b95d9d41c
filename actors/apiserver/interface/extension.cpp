#include "actors/apiserver/interface/extension.hpp"

namespace troupe::actors::apiserver {

api::status wrong_method() {
  api::status s;
  s.code = 405;
  s.reason = "MethodNotAllowed";
  s.message = "the server does not allow this method on the requested resource";
  return s;
}

} // namespace troupe::actors::apiserver
