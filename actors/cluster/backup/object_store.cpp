#include "actors/cluster/backup/object_store.hpp"

namespace troupe::actors::backup {

namespace {

class store_folder final : public object_store {
public:
  store_folder(std::shared_ptr<object_store> parent, std::string folder)
      : parent_(std::move(parent)), folder_(std::move(folder)) {}

  [[nodiscard]] std::string location() const override { return parent_->location() + folder_; }
  std::map<std::string, std::uint64_t> list(const std::string& folder) override {
    std::map<std::string, std::uint64_t> sizes;
    // Moving the entries keeps only one copy of a long listing in memory.
    for (auto found = parent_->list(folder_ + folder); !found.empty();) {
      auto entry = found.extract(found.begin());
      entry.key().erase(0, folder_.size());
      sizes.insert(sizes.end(), std::move(entry));
    }
    return sizes;
  }
  std::optional<std::string> read(const std::string& name, std::uint64_t offset, std::uint64_t length) override {
    return parent_->read(folder_ + name, offset, length);
  }
  void write(const std::string& name, std::string_view content) override { parent_->write(folder_ + name, content); }
  void remove(const std::string& name) override { parent_->remove(folder_ + name); }

private:
  std::shared_ptr<object_store> parent_;
  std::string folder_;
};

} // namespace

std::shared_ptr<object_store> subfolder(std::shared_ptr<object_store> parent, std::string folder) {
  return std::make_shared<store_folder>(std::move(parent), std::move(folder));
}

} // namespace troupe::actors::backup
