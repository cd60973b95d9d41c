#include "actors/cluster/backup/outlet.hpp"
#include "actors/apiserver/interface/render.hpp"

namespace troupe::actors::backup {

namespace {

class http_answer final : public outlet {
public:
  explicit http_answer(apiserver::http_exchange_ptr x) : exchange_(std::move(x)) {}

  void refuse(const api::status& why) override { apiserver::respond_status(exchange_->responder, why); }
  void begin(std::function<void()> on_closed, std::function<void()> on_drained) override {
    auto fields = apiserver::answer_headers("application/octet-stream");
    fields.set("Cache-Control", "no-store"); // It carries keys.
    constexpr std::size_t pending_bytes_max = 32 << 20; // A piece holds at least one value whole.
    stream_ = exchange_->responder.stream(200, std::move(fields), pending_bytes_max);
    stream_.on_close(std::move(on_closed));
    stream_.on_drained(std::move(on_drained));
  }
  bool write(std::string piece) override { return stream_.write(std::move(piece)).has_value(); }
  [[nodiscard]] std::size_t pending() const override { return stream_.pending(); }
  void finish() override { stream_.finish(); }

private:
  apiserver::http_exchange_ptr exchange_;
  net::http::stream_writer stream_;
};

} // namespace

outlet_ptr answer_to(const apiserver::http_exchange_ptr& exchange) { return std::make_shared<http_answer>(exchange); }

} // namespace troupe::actors::backup
