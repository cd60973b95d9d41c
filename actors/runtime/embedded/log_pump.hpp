#pragma once
#include "actors/runtime/embedded/change_notifier.hpp"
#include "actors/runtime/embedded/log_reader.hpp"
#include "actors/runtime/embedded/pump.hpp"
#include "policies/runtime/log_line.hpp"
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace troupe::actors::runtime {

struct log_request {
  std::string path; ///< The current file
  policies::oci::log_options options;
  std::int64_t tail_lines = -1;
  bool follow = false;
  std::vector<std::string> exit_signals; ///< Directories that change when `running` does
  std::function<bool()> running;         ///< Whether the log may still grow
};

/// Sends a container's log as far as credit allows.
class log_pump final : public pump, public std::enable_shared_from_this<log_pump> {
public:
  log_pump(boost::asio::io_context& io, weak_handle<> session, std::shared_ptr<change_notifier> notifier,
           log_request request);

  void start() override;
  void grant(std::uint32_t bytes) override;
  void stop() override;

private:
  void advance();
  bool read_chunk();
  void await_credit();
  void send();
  void watch();
  void end(std::string error);

  boost::asio::io_context& io_;
  std::shared_ptr<change_notifier> notifier_;
  log_request request_;
  policies::oci::log_formatter formatter_;
  log_reader reader_{request_.path, request_.follow};
  boost::asio::steady_timer stall_timer_{io_};
  std::string rest_;  ///< a line of which the end is not read yet
  std::string ready_; ///< text that waits for credit
  std::int64_t credit_ = streams::initial_credit;
  std::uint64_t grants_ = 0;
  std::vector<std::uint64_t> tickets_;
  bool scheduled_ = false, stall_timer_runs_ = false, stopped_ = false;
};

} // namespace troupe::actors::runtime
