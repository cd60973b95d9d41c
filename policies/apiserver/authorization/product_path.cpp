#include "policies/apiserver/authorization/product_path.hpp"

namespace troupe::policies::authorization {

std::string permission_path(std::string_view path) {
  constexpr std::string_view inspect = "/troupe/v1/inspect/", actors = "actors/";
  if (!path.starts_with(inspect) || !path.substr(inspect.size()).starts_with(actors)) return std::string(path);
  auto rest = path.substr(inspect.size() + actors.size());
  auto slash = rest.find('/');
  if (slash == rest.npos || slash + 1 == rest.size()) return std::string(path);
  std::string out(inspect);
  return out.append(rest.substr(slash + 1)).append(1, '/').append(rest.substr(0, slash));
}

} // namespace troupe::policies::authorization
