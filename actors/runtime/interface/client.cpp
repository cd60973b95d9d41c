#include "actors/runtime/interface/client.hpp"

namespace troupe::actors::runtime {

response_of<shared<sandbox_status>> client::run_sandbox(sandbox_config&& config) const {
  return send_request(caller_, runtime_.pods, timeout_, run_atom::value, share(std::move(config)));
}

response_of<void> client::stop_sandbox(const std::string& id) const {
  return send_request(caller_, runtime_.pods, timeout_, stop_atom::value, sandbox_id{id});
}

response_of<void> client::remove_sandbox(const std::string& id) const {
  return send_request(caller_, runtime_.pods, timeout_, remove_atom::value, sandbox_id{id});
}

response_of<container_id> client::create_container(const std::string& sandbox, container_config&& config) const {
  return send_request(caller_, runtime_.pods, timeout_, create_atom::value, sandbox_id{sandbox},
                      share(std::move(config)));
}

response_of<void> client::start_container(const container_id& id) const {
  return send_request(caller_, runtime_.pods, timeout_, start_atom::value, id);
}

response_of<shared<image_info>> client::image_status(const std::string& image) const {
  return send_request(caller_, runtime_.images, timeout_, status_atom::value, image);
}

} // namespace troupe::actors::runtime
