#include "actors/runtime/measured_backend.hpp"
#include "actors/framework/base/exceptions.hpp"
#include "actors/framework/metrics/instruments.hpp"
#include <chrono>

namespace troupe::actors::runtime {

namespace {

namespace measuring = actors::metrics;

/// One kind of operation; `operation_type` as kubelets call it.
struct operation_meter {
  explicit operation_meter(const char* type)
      : count(measuring::instruments::instance().count(
            {"kubelet_runtime_operations_total", "counter",
             "[ALPHA] Cumulative number of runtime operations by operation type."},
            {{"operation_type", type}})),
        errors(measuring::instruments::instance().count(
            {"kubelet_runtime_operations_errors_total", "counter",
             "[ALPHA] Cumulative number of runtime operation errors by operation type."},
            {{"operation_type", type}})),
        took(measuring::instruments::instance().measure(
            {"kubelet_runtime_operations_duration_seconds", "histogram",
             "[ALPHA] Duration in seconds of runtime operations. Broken down by operation type."},
            {{"operation_type", type}}, {0.005, 0.0125, 0.03125, 0.078125, 0.1953125, 0.48828125, 1.220703125, 10})) {}

  template <class Work> auto operator()(Work work) const {
    auto begun = std::chrono::steady_clock::now();
    auto out = or_error(work);
    took->observe(std::chrono::duration<double>(std::chrono::steady_clock::now() - begun).count());
    count->fetch_add(1, std::memory_order_relaxed);
    if (!out) errors->fetch_add(1, std::memory_order_relaxed);
    return out;
  }

  std::shared_ptr<measuring::cell> count, errors;
  std::shared_ptr<measuring::histogram> took;
};

class measured_backend final : public backend {
public:
  explicit measured_backend(std::shared_ptr<backend> inner) : inner_(std::move(inner)) {}

  recovered recover() override { return inner_->recover(); }
  std::vector<condition> conditions() override { return inner_->conditions(); }
  outcome keep_ports(const sandbox_record& s) override { return inner_->keep_ports(s); }
  outcome set_pod_cidr(const std::string& cidr) override { return inner_->set_pod_cidr(cidr); }
  result<sandbox_record> make_sandbox(sandbox_record wanted) override {
    return run_sandbox_([&] { return inner_->make_sandbox(std::move(wanted)); });
  }
  outcome stop_sandbox(const sandbox_record& s) override {
    return stop_sandbox_([&] { return inner_->stop_sandbox(s); });
  }
  outcome remove_sandbox(const sandbox_record& s) override {
    return remove_sandbox_([&] { return inner_->remove_sandbox(s); });
  }
  bool sandbox_lives(const sandbox_record& s) override { return inner_->sandbox_lives(s); }
  outcome resize(const sandbox_record& s, const policies::oci::resources& before,
                 const std::vector<container_record>& containers) override {
    return update_([&] { return inner_->resize(s, before, containers); });
  }
  result<container_record> make_container(const sandbox_record& s, container_record wanted) override {
    return create_([&] { return inner_->make_container(s, std::move(wanted)); });
  }
  result<container_record> start_container(const container_record& c) override {
    return start_([&] { return inner_->start_container(c); });
  }
  outcome signal(const container_record& c, int number) override {
    return stop_([&] { return inner_->signal(c, number); });
  }
  container_record collect(const container_record& c) override { return inner_->collect(c); }
  outcome remove_container(const container_record& c) override {
    return remove_([&] { return inner_->remove_container(c); });
  }
  outcome rotate_log(const container_record& c, std::uint32_t keep) override { return inner_->rotate_log(c, keep); }
  std::vector<container_usage> stats(const std::vector<sandbox_record>& sandboxes,
                                     const std::vector<container_record>& containers, detail wanted) override {
    return inner_->stats(sandboxes, containers, wanted);
  }
  void exec(const container_record& c, const std::vector<std::string>& command, std::uint32_t limit_ms,
            std::function<void(exec_result)> done) override {
    inner_->exec(c, command, limit_ms, std::move(done));
  }
  void watch(std::function<void(std::string)> ended) override { inner_->watch(std::move(ended)); }

private:
  std::shared_ptr<backend> inner_;
  operation_meter run_sandbox_{"run_podsandbox"}, stop_sandbox_{"stop_podsandbox"},
      remove_sandbox_{"remove_podsandbox"}, update_{"update_container"}, create_{"create_container"},
      start_{"start_container"}, stop_{"stop_container"}, remove_{"remove_container"};
};

} // namespace

std::shared_ptr<backend> measured(std::shared_ptr<backend> inner) {
  return std::make_shared<measured_backend>(std::move(inner));
}

} // namespace troupe::actors::runtime
