#include "policies/kubelet/images/image_pull.hpp"
#include "policies/api/image_reference.hpp"
#include "policies/framework/events/causes.hpp"
#include "policies/text/duration.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::node {

namespace {

using text::is_alnum, text::is_lower_alnum;

/// `alpha-numeric [separator alpha-numeric]*`, separators are ".", "_", "__" and dashes (distribution/reference).
bool is_path_component(std::string_view s) {
  if (s.empty() || !is_lower_alnum(s.front()) || !is_lower_alnum(s.back())) return false;
  for (std::size_t i = 0; i < s.size();) {
    if (is_lower_alnum(s[i])) {
      ++i;
      continue;
    }
    auto end = i;
    while (end < s.size() && s[end] == s[i]) ++end;
    auto length = end - i;
    bool fine = s[i] == '-' || (s[i] == '.' && length == 1) || (s[i] == '_' && length <= 2);
    if (!fine || end == s.size() || !is_lower_alnum(s[end])) return false;
    i = end;
  }
  return true;
}

bool is_domain(std::string_view s) {
  auto colon = s.rfind(':');
  if (colon != std::string_view::npos && s.find(']', colon) == std::string_view::npos) {
    if (!text::all_digits(s.substr(colon + 1))) return false;
    s = s.substr(0, colon);
  }
  if (s.starts_with('[')) return s.ends_with(']');
  return !s.empty() && is_alnum(s.front()) && is_alnum(s.back()) &&
         std::all_of(s.begin(), s.end(), [](char c) { return is_alnum(c) || c == '.' || c == '-'; });
}

bool is_tag(std::string_view s) {
  return !s.empty() && s.size() <= 128 && (is_alnum(s.front()) || s.front() == '_') &&
         std::all_of(s.begin(), s.end(), [](char c) { return is_alnum(c) || c == '_' || c == '.' || c == '-'; });
}

bool is_digest(std::string_view s) {
  auto colon = s.find(':');
  if (colon == std::string_view::npos || colon == 0) return false;
  auto hex = s.substr(colon + 1);
  return hex.size() >= 32 && hex.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

struct reference {
  std::string_view name, tag, digest;
  bool valid = false;
};

reference parse(std::string_view image) {
  reference r;
  auto at = image.find('@');
  r.name = image.substr(0, at);
  if (at != std::string_view::npos) {
    r.digest = image.substr(at + 1);
    if (!is_digest(r.digest)) return r;
  }
  auto colon = r.name.rfind(':');
  if (colon != std::string_view::npos && r.name.find('/', colon) == std::string_view::npos) {
    r.tag = r.name.substr(colon + 1);
    r.name = r.name.substr(0, colon);
    if (!is_tag(r.tag)) return r;
  }
  if (r.name.empty() || r.name.size() > 255) return r;
  auto path = r.name;
  auto slash = path.find('/');
  if (slash != std::string_view::npos) {
    auto first = path.substr(0, slash);
    if (first.find_first_of(".:") != std::string_view::npos || first == "localhost" ||
        std::ranges::any_of(first, text::is_upper)) {
      if (!is_domain(first)) return r;
      path.remove_prefix(slash + 1);
    }
  }
  r.valid = std::ranges::all_of(text::split(path, '/'), is_path_component);
  return r;
}

} // namespace

std::vector<wanted_image> images_of(corev1::pod pod, corev1::container container) {
  std::vector<wanted_image> out;
  auto add = [&](std::string_view name, std::string_view policy) {
    out.push_back({std::string(name), std::string(policy)});
  };
  add(container.image(), container.image_pull_policy());
  for (auto volume : pod.spec().volumes()) {
    const auto mounts_it = [&](corev1::volume_mount mount) { return mount.name() == volume.name(); };
    if (const auto image = volume.image(); image && container.volume_mounts().find_if(mounts_it))
      add(image.reference(), image.pull_policy());
  }
  return out;
}

image_step image_step_for(std::string_view policy, std::string_view image, bool present) {
  if (policy.empty()) {
    auto r = parse(image);
    policy = (r.tag == "latest" || r.tag.empty()) && r.digest.empty() ? "Always" : "IfNotPresent";
  }
  if (policy == "Always") return image_step::pull;
  if (present) return image_step::use;
  return policy == "Never" ? image_step::never : image_step::pull;
}

std::optional<image_problem> image_name_problem(std::string_view image) {
  if (parse(image).valid) return std::nullopt;
  const auto lower = text::lower(image);
  auto why =
      parse(lower).valid ? "invalid reference format: repository name must be lowercase" : "invalid reference format";
  auto text =
      fmt::format("Failed to apply default image tag \"{0}\": couldn't parse image name \"{0}\": {1}", image, why);
  return image_problem{"InvalidImageName", text, "InspectFailed", text};
}

image_problem image_never_pull(std::string_view image) {
  auto text = fmt::format("Container image \"{}\" is not present with pull policy of Never", image);
  return {"ErrImageNeverPull", text, "ErrImageNeverPull", text};
}

image_problem image_pull_failed(std::string_view image, std::string_view error) {
  return {"ErrImagePull", std::string(error), "Failed", fmt::format("{} \"{}\": {}", causes::image_pull.text, image, error)};
}

image_problem image_pull_back_off(std::string_view image, std::string_view error) {
  auto text = fmt::format("Back-off pulling image \"{}\"", image);
  return {"ImagePullBackOff", error.empty() ? text : fmt::format("{}: ErrImagePull: {}", text, error), "BackOff", text};
}

std::string pulling_text(std::string_view image) { return fmt::format("Pulling image \"{}\"", image); }

std::string progress_text(std::string_view image, std::uint64_t done, std::uint64_t total) {
  auto size = [](std::uint64_t bytes) {
    auto mb = static_cast<double>(bytes) / 1e6;
    return mb < 1000 ? fmt::format("{:.1f} MB", mb) : fmt::format("{:.2f} GB", mb / 1000);
  };
  return fmt::format("{}: {} of {}", pulling_text(image), size(done), size(total));
}

std::string missing_secrets_text(const std::vector<std::string>& names) {
  return fmt::format("Unable to retrieve some image pull secrets ({}); attempting to pull the image may not succeed.",
                     fmt::join(names, ", "));
}

std::string pulled_text(std::string_view image, api::duration pulled, api::duration waited, std::uint64_t size_bytes) {
  auto cut = [](api::duration d) { return text::format_duration(std::chrono::floor<std::chrono::milliseconds>(d)); };
  return fmt::format("Successfully pulled image \"{}\" in {} ({} including waiting). Image size: {} bytes.", image,
                     cut(pulled), cut(waited), size_bytes);
}

std::string present_text(std::string_view image) {
  return fmt::format("Container image \"{}\" already present on machine and can be accessed by the pod", image);
}

bool may_start_pull(const pull_source& pull, bool is_overdue, const std::vector<pull_source>& running,
                    std::size_t limit) {
  if (running.size() >= limit + (is_overdue ? extra_pulls_max : 0)) return false;
  const auto full_name = [](const pull_source& each) {
    const auto parsed = oci::parse_reference(each.image);
    return parsed ? parsed->text() : each.image;
  };
  if (std::ranges::count(running, full_name(pull), full_name) > 0) return false;
  if (running.size() < limit) return true;
  const auto registry_of = [](const pull_source& each) {
    const auto parsed = oci::parse_reference(each.image);
    return parsed ? parsed->domain : std::string();
  };
  const auto in_namespace = static_cast<std::size_t>(std::ranges::count(running, pull.ns, &pull_source::ns));
  return in_namespace == 0 || (in_namespace < limit + extra_pulls_per_namespace_max &&
                               std::ranges::count(running, registry_of(pull), registry_of) == 0);
}

} // namespace troupe::policies::node
