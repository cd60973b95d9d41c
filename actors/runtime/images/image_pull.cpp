#include "actors/framework/base/exceptions.hpp"
#include "actors/runtime/images/image_store.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/interface/registry_settings.hpp"
#include "net/registry/blob.hpp"
#include "policies/runtime/pull_error.hpp"
#include "policies/text/error.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <future>
#include <numeric>
#include <spdlog/spdlog.h>
#include <thread>

namespace troupe::actors::runtime {

namespace oci = policies::oci;
namespace registry = net::registry;
using oci::pull_step;

namespace {

constexpr std::size_t layers_at_once = 3;

/// How long to wait for another pull of a layer: the time for a download at 1 MB/s.
std::chrono::milliseconds shared_layer_wait(const oci::descriptor& layer) {
  return std::chrono::seconds(15) + std::chrono::milliseconds(layer.size / 1000);
}

/// Fills the pipe from the registry, and checks the digest on the way. A failed transfer is `unavailable`.
error_or<> download(registry::repository& from, const oci::descriptor& layer, block_pipe& to,
                    std::atomic<std::uint64_t>& done) {
  constexpr std::size_t enough = 64UL * 1024; // Small pieces cost more to hand over than to wait for.
  registry::blob_reader blob(from, layer.digest, layer.size);
  registry::digester sum;
  while (true) {
    auto room = to.room();
    if (room.empty()) return {};
    std::size_t filled = 0;
    bool ended = false;
    while (filled < enough && !ended) {
      auto n = blob.read(room.subspan(filled));
      if (!n) return failure(error_code::unavailable, "failed to copy: " + n.error().text);
      filled += *n;
      done += *n;
      ended = *n == 0;
    }
    sum.add({room.data(), filled});
    if (filled > 0) to.push(filled);
    if (!ended) continue;
    auto found = sum.text();
    if (found == layer.digest) return {};
    return failure(error_code::corrupt, fmt::format("the layer's digest is {}, not {}", found, layer.digest));
  }
}

/// A thread that downloads while its owner unpacks.
class layer_download {
public:
  layer_download(registry::repository& from, const oci::descriptor& layer, std::atomic<std::uint64_t>& done)
      : thread_([this, &from, &layer, &done] {
          try {
            pipe_.finish(download(from, layer, pipe_, done));
          } catch (const std::exception& e) {
            pipe_.finish(failure(error_code::unavailable, std::string("failed to copy: ") + e.what()));
          }
        }) {}
  ~layer_download() {
    pipe_.abandon();
    thread_.join();
  }
  layer_download(const layer_download&) = delete;
  layer_download& operator=(const layer_download&) = delete;
  error_or<std::string_view> next() { return pipe_.next(); }

private:
  block_pipe pipe_;
  std::thread thread_;
};

} // namespace

/// One pull with one user of the registry.
class image_pull {
public:
  image_pull(image_store& store, const oci::reference& ref, std::vector<registry::host> hosts, registry::login who,
             pull_state& state)
      : store_(store), ref_(ref), from_(ref, std::move(hosts), std::move(who), {.stop = stop_.get_token()}),
        held_(store.layers_), state_(state), guard_(store.directory_, stop_.get_token()),
        on_cancel_(state.stop.get_token(), [this] { stop_.request_stop(); }) {}

  /// The error is `unauthenticated` if other credentials may help.
  error_or<stored_image> run() {
    auto name = ref_.digest.empty() ? ref_.tag : ref_.digest;
    // What is here already is not fetched again if the registry says that it is the same.
    if (auto known = store_.find(ref_.text())) {
      auto now = from_.resolve(name);
      if (!now) return end(pull_step::resolve, now.error());
      auto& all = known->digests;
      if (std::find(all.begin(), all.end(), ref_.name() + "@" + *now) != all.end()) return std::move(*known);
    }
    auto top = from_.manifest(name);
    if (!top) return end(pull_step::resolve, top.error());
    auto digest = top->digest;
    for (int depth = 0; depth < 3 && is_index(*top); ++depth) {
      auto index = oci::parse_index(top->text);
      if (!index) return end(index.error().message());
      auto best = oci::manifest_for(machine_platform(), *index);
      if (!best) return end(best.error().message(), true);
      top = from_.manifest(best->digest);
      if (!top) return end(pull_step::rest, top.error());
    }
    auto manifest = oci::parse_manifest(top->text);
    if (!manifest) return end(manifest.error().message());
    auto config = from_.blob(manifest->config.digest);
    if (!config) return end(pull_step::rest, config.error());
    if (auto done = fetch(*manifest, *config); !done) return end(done.error().message());
    auto size = config->size();
    for (auto& l : manifest->layers)
      size += l.size;
    auto image =
        store_.record(*config, size, ref_.digest.empty() ? image_store::names{ref_.text()} : image_store::names{},
                      {ref_.name() + "@" + digest});
    if (!image) return end(image.error().message());
    return std::move(*image);
  }

  [[nodiscard]] bool introduced() const { return from_.introduced(); }
  [[nodiscard]] bool exceeded_limit() const { return guard_.was_exceeded(); }

private:
  static bool is_index(const registry::document& d) {
    if (oci::is_index(d.media_type)) return true;
    // Some servers call every document by one name.
    auto index = oci::parse_index(d.text);
    return index && !index->manifests.empty() && !oci::parse_manifest(d.text);
  }

  [[nodiscard]] tl::unexpected<error> end(pull_step at, const registry::failure& reason) const {
    using kind = registry::failure::kind;
    const bool is_final = at == pull_step::rest || reason.what == kind::unreachable || reason.what == kind::busy;
    return failure(is_final ? error_code::unknown : error_code::unauthenticated,
                   oci::pull_error(ref_, at, reason.what == kind::not_found, reason.text));
  }
  [[nodiscard]] tl::unexpected<error> end(const error& reason, bool missing = false) const {
    return failure(oci::pull_error(ref_, pull_step::rest, missing, reason.message()));
  }

  /// Several layers at a time, the largest first: the last one must not be left to one thread.
  error_or<> fetch(const oci::manifest_document& manifest, const std::string& config_text) {
    auto config = oci::parse_config(config_text);
    if (!config) return tl::unexpected(config.error());
    auto& ids = config->diff_ids;
    if (ids.size() != manifest.layers.size())
      return tl::unexpected(
          fmt::format("the image has {} layers, but its configuration lists {}", manifest.layers.size(), ids.size()));
    std::vector<std::size_t> order;
    for (std::size_t i = 0; i < ids.size(); ++i)
      if (std::find(ids.begin(), ids.begin() + static_cast<std::ptrdiff_t>(i), ids[i]) ==
          ids.begin() + static_cast<std::ptrdiff_t>(i))
        order.push_back(i);
    std::stable_sort(order.begin(), order.end(),
                     [&](auto a, auto b) { return manifest.layers[a].size > manifest.layers[b].size; });
    for (auto i : order)
      if (!store_.layers_.has(ids[i])) state_.total += manifest.layers[i].size;
    std::atomic<std::size_t> next = 0;
    auto work = [&] {
      for (auto i = next++; i < order.size() && !stop_.stop_requested(); i = next++)
        fetch_layer(manifest.layers[order[i]], ids[order[i]]);
    };
    std::vector<std::future<void>> others; // Unlike threads, these can be destroyed by an exception.
    for (std::size_t i = 1; i < std::min(order.size(), layers_at_once); ++i)
      others.push_back(std::async(std::launch::async, work));
    work();
    for (auto& other : others)
      other.get();
    return stop_.stop_requested() ? layers_outcome_ : error_or<>();
  }

  void fetch_layer(const oci::descriptor& layer, const std::string& diff_id) {
    error_or<std::string_view> last_block; // An error loses its code when it passes through libarchive.
    // Its destructor waits for the registry, so it must run after the stop request.
    std::unique_ptr<layer_download> download;
    const auto open = [&]() -> error_or<block_source> {
      download = std::make_unique<layer_download>(from_, layer, state_.done);
      return [&] { return last_block = download->next(); };
    };
    const auto done =
        or_error([&] { return store_.layers_.keep(held_, diff_id, guard_, shared_layer_wait(layer), open); });
    // Only the first request succeeds, so the pull reports the original failure.
    if (done || !stop_.request_stop()) return;
    if (!last_block && last_block.error().code() == error_code::unavailable)
      layers_outcome_ = failure(last_block.error());
    else
      layers_outcome_ = failure("failed to extract layer " + diff_id, done.error());
  }

  image_store& store_;
  std::stop_source stop_; ///< Stops all downloads when the pull is canceled or one layer fails.
  error_or<> layers_outcome_ = failure(error_code::canceled, "context canceled");
  const oci::reference& ref_;
  registry::repository from_;
  layer_store::hold held_;
  pull_state& state_;
  unpack_guard guard_;
  std::stop_callback<std::function<void()>> on_cancel_;
};

error_or<stored_image> image_store::pull(const pull_request& request, const std::shared_ptr<pull_state>& state) {
  auto ref = oci::parse_reference(request.image);
  if (!ref) return tl::unexpected(fmt::format("couldn't parse image name \"{}\": {}", request.image, ref.error()));
  auto own = std::filesystem::path(directory_).parent_path() / "certs.d";
  const registry_settings registries(own.parent_path());
  const auto configured =
      hosts_directory_.empty() ? registries.path_of(registry_settings::hosts_dir) : hosts_directory_;
  if (!configured)
    return tl::unexpected(oci::pull_error(*ref, pull_step::resolve, false, configured.error().message()));
  auto hosts =
      registry::hosts_of(ref->domain, {own.string(), *configured, "/etc/containerd/certs.d", "/etc/docker/certs.d"});
  if (!hosts) return tl::unexpected(oci::pull_error(*ref, pull_step::resolve, false, hosts.error().message()));
  auto of_node = registries.read_logins();
  for (auto& host : *hosts) {
    if (!host.mirror) continue;
    registries.add_provider_logins(oci::name_on_mirror(host.settings.url, ref->repository), of_node);
    if (const auto* login = oci::mirror_login(of_node.logins, host.settings.url, ref->repository))
      host.own_login = registry::login{login->user, login->password};
  }
  error_or<stored_image> out;
  bool exceeded_limit = false;
  for (std::size_t i = 0; i <= request.secrets.size(); ++i) {
    const bool known = i < request.secrets.size();
    auto who = known ? registry::login{request.secrets[i].user, request.secrets[i].password} : registry::login{};
    image_pull attempt(*this, *ref, *hosts, std::move(who), *state);
    auto done = attempt.run();
    exceeded_limit = attempt.exceeded_limit();
    if (done) {
      done->opened_by = attempt.introduced() ? static_cast<std::int32_t>(i) : -1;
      out = std::move(*done);
      break;
    }
    // What is wrong with the credentials says more than that there must be some.
    const bool is_final = done.error().code() != error_code::unauthenticated;
    if (i == 0 || is_final) out = std::move(done);
    if (is_final) break;
  }
  if (!out && (exceeded_limit || state->stop.stop_requested())) remove_unused_layers();
  for (const auto& [file, error] : of_node.errors) {
    if (out)
      spdlog::warn("images: credentials_not_used source={} error=\"{}\"", file, error);
    else
      out = failure(fmt::format("{}; credentials in {} were not used: {}", out.error(), file, error));
  }
  state->total = 0;
  state->done = 0;
  return out;
}

} // namespace troupe::actors::runtime
