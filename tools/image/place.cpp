#include "tools/image/place.hpp"
#include "actors/runtime/cri/image_calls.hpp"
#include "actors/runtime/cri/image_import.hpp"
#include "actors/runtime/images/image_store.hpp"
#include "actors/runtime/interface/files.hpp"
#include "policies/api/json.hpp"

namespace troupe::tools::image {

namespace cri = actors::cri;
using actors::runtime::image_info;
using actors::runtime::pull_request;

namespace {

class own_place final : public place {
public:
  explicit own_place(const std::string& data_dir) : store_(data_dir + "/images") {}
  outcome<std::vector<std::string>> load(const std::string& path) override { return store_.load(path); }
  outcome<std::vector<image_info>> list() override {
    std::vector<image_info> out;
    for (auto& image : store_.list())
      out.push_back(image.info());
    return out;
  }
  outcome<image_info> pull(const pull_request& wanted) override {
    return store_.pull(wanted).map([](const auto& image) { return image.info(); });
  }
  bool has(const std::string& name) override { return store_.find(name).has_value(); }
  outcome<void> remove(const std::string& name) override { return store_.remove(name); }

private:
  actors::runtime::image_store store_;
};

class runtime_place final : public place {
public:
  explicit runtime_place(std::string endpoint) : endpoint_(std::move(endpoint)), client_(endpoint_) {}
  outcome<std::vector<std::string>> load(const std::string& path) override {
    return cri::import_image(endpoint_, path);
  }
  outcome<std::vector<image_info>> list() override { return cri::list_images(client_); }
  outcome<image_info> pull(const pull_request& wanted) override {
    auto found = cri::pull_image(client_, wanted);
    if (!found) return tl::unexpected(found.error());
    if (!*found) return tl::unexpected("the runtime does not list " + wanted.image + " after pulling it");
    return **found;
  }
  bool has(const std::string& name) override {
    auto found = cri::find_image(client_, name);
    return found && *found;
  }
  outcome<void> remove(const std::string& name) override { return cri::remove_image(client_, name); }

private:
  std::string endpoint_;
  net::cri::client client_;
};

} // namespace

std::unique_ptr<place> images_of(const std::string& data_dir) {
  boost::system::error_code ec;
  auto node = api::json::parse(actors::runtime::files::read(data_dir + "/cluster.json").value_or("{}"), ec);
  auto runtime = ec ? std::string_view() : api::string_at(node, {"runtime"});
  if (runtime.starts_with("unix://")) return std::make_unique<runtime_place>(std::string(runtime));
  return std::make_unique<own_place>(data_dir);
}

} // namespace troupe::tools::image
