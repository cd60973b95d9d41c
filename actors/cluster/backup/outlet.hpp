#pragma once
#include "actors/apiserver/interface/http_exchange.hpp"
#include "policies/api/status.hpp"
#include <functional>
#include <memory>
#include <string>

namespace troupe::actors::backup {

/// Where a backup goes. The last one who holds it cuts the backup off unless it was finished or refused.
class outlet {
public:
  virtual ~outlet() = default;
  virtual void refuse(const api::status& why) = 0;
  /// From now on it is written. Both may be called from any thread: when the client has gone, and whenever all that
  /// was written is on its way.
  virtual void begin(std::function<void()> on_closed, std::function<void()> on_drained) = 0;
  /// False if the client has gone.
  [[nodiscard]] virtual bool write(std::string piece) = 0;
  /// How many bytes are not on their way yet.
  [[nodiscard]] virtual std::size_t pending() const = 0;
  virtual void finish() = 0;
};
using outlet_ptr = std::shared_ptr<outlet>;

/// The answer to an HTTP request.
[[nodiscard]] outlet_ptr answer_to(const apiserver::http_exchange_ptr& exchange);

} // namespace troupe::actors::backup
