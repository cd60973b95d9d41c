#pragma once
#include <string>
#include <string_view>

namespace troupe::policies::routing {

/// Links in what comes through a proxy: a server behind it names its pages by their paths there, and the client reaches
/// them below the proxy's own path.
class proxy_links {
public:
  /// `prefix`: the path of the proxy, without a slash at its end. `backend`: host and port of the server; `asked`: what
  /// the client calls the host.
  proxy_links(std::string prefix, std::string backend, std::string asked)
      : prefix_(std::move(prefix)), backend_(std::move(backend)), asked_(std::move(asked)) {}

  /// A link as the client needs it. Those to other hosts and relative ones stay.
  [[nodiscard]] std::string link(std::string_view url) const;
  /// The same for all links in the attributes of a page.
  [[nodiscard]] std::string page(std::string_view html) const;

private:
  std::string prefix_, backend_, asked_;
};

} // namespace troupe::policies::routing
