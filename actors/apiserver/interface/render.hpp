#pragma once
#include "actors/framework/api_client/interface.hpp"
#include "net/http/responder.hpp"
#include "policies/api/schema/descriptor.hpp"
#include "policies/api/time.hpp"
#include "policies/apiserver/interface/negotiation.hpp"
#include <memory>
#include <string>

namespace troupe::policies::printing {
enum class include_object : std::uint8_t;
} // namespace troupe::policies::printing

namespace troupe::policies::routing {
class list_encoder;
} // namespace troupe::policies::routing

namespace troupe::actors::apiserver {

/// How one client wants its answers.
struct rendering {
  policies::routing::representation form;
  policies::printing::include_object include_object{}; ///< For a Table.
  bool pretty = false;
  bool columns = true; ///< A watch sends the column definitions of a Table only with its first event.
  std::string shard_selector{}; ///< A list repeats it in `metadata.shardInfo`.
};

/// Encodes a reply whose objects are complete and converted. `type` may be null for a Status.
[[nodiscard]] std::shared_ptr<const std::string> render(const reply& r, const policies::schema::descriptor* type,
                                                        bool is_list, const rendering& how, api::time_point now);
/// Returns the encoder for a successful list.
[[nodiscard]] policies::routing::list_encoder encoder_of(const reply& r, const policies::schema::descriptor& type,
                                                         const rendering& how, api::time_point now);
/// One object as a watch event shows it: a Table of one row, its metadata, or itself.
[[nodiscard]] std::shared_ptr<const std::string> render_event_object(const object_handle& object,
                                                                     const policies::schema::descriptor& type,
                                                                     const rendering& how, api::time_point now);
/// Header fields common to all answers, with warnings.
[[nodiscard]] net::http::headers answer_headers(std::string_view content_type,
                                                const std::vector<std::string>& warnings = {});
/// Sets Retry-After to `seconds`. If that is 0, only a 503 gets the header, because client-go would otherwise repeat
/// an eviction that a PodDisruptionBudget denies ten times.
void set_retry_after(net::http::headers& fields, int code, std::int64_t seconds);
/// Answers with a Status document.
void respond_status(const net::http::responder& to, const api::status& s);

} // namespace troupe::actors::apiserver
