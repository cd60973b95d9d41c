#include "policies/api/views/apps_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/text/error.hpp"
#include "tools/bench/bench_namespace.hpp"
#include "tools/bench/benchmarks.hpp"
#include "tools/bench/event_feed.hpp"
#include "tools/bench/own_cluster.hpp"
#include <fmt/format.h>
#include <thread>
#include <unistd.h>

namespace troupe::tools::bench {

namespace {

/// The image of the sample that the quickstart applies (tools/sample/web.yaml).
constexpr std::string_view sample_image = "docker.io/library/troupe-sample:1";
constexpr auto sample_limit = std::chrono::seconds(60);
constexpr int replicas = 3;

error_or<> create(api_client& api, const std::string& resource, std::string body) {
  const auto path = collection(resource, "default");
  // The service account of a new cluster comes from a controller, a moment after the API answers.
  const auto limit = clock::now() + std::chrono::seconds(10);
  for (;;) {
    const auto made = api.post(path, body);
    if (made) return {};
    if (made.error().code != 403 || clock::now() > limit || interrupted())
      return failure(fmt::format("cannot create an object in {}: {}", path, made.error().message));
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
}

/// Goes through the events of one object until `met`; the error says what the object looked like in the end.
template <class Condition>
error_or<> await(api_client& api, const std::string& resource, const std::string& name, const Condition& met) {
  event_feed feed(api, collection(resource, "default") + "?fieldSelector=metadata.name%3D" + name);
  const auto limit = clock::now() + sample_limit;
  std::string last = "never seen";
  while (clock::now() < limit) {
    if (interrupted()) return failure("interrupted");
    const auto event = feed.next(std::min(limit, clock::now() + std::chrono::milliseconds(200)));
    if (!event) continue;
    if (met(event->object)) return {};
    const auto* status = api::object_at(event->object, {"status"});
    last = status == nullptr ? "without status" : api::json::serialize(*status);
  }
  return failure(fmt::format("{} {} is not ready after a minute: {}", resource, name, last));
}

/// Creates the sample's Deployment and Service in the namespace "default".
error_or<> apply_sample(api_client& api) {
  if (auto ok = create(
          api, "apps/deployments",
          fmt::format(
              R"({{"apiVersion":"apps/v1","kind":"Deployment","metadata":{{"name":"web","labels":{{"app":"web"}}}},)"
              R"("spec":{{"replicas":{},"selector":{{"matchLabels":{{"app":"web"}}}},)"
              R"("template":{{"metadata":{{"labels":{{"app":"web"}}}},"spec":{{"terminationGracePeriodSeconds":2,)"
              R"("containers":[{{"name":"web","image":"{}","imagePullPolicy":"IfNotPresent","ports":[{{"containerPort":8080}}],)"
              R"("readinessProbe":{{"httpGet":{{"path":"/index.html","port":8080}},"periodSeconds":1}}}}]}}}}}}}})",
              replicas, sample_image));
      !ok)
    return ok;
  return create(api, "services",
                R"({"apiVersion":"v1","kind":"Service","metadata":{"name":"web"},"spec":{"selector":{"app":"web"},)"
                R"("ports":[{"port":80,"targetPort":8080}]}})");
}

/// Creates a pod that succeeds once the Service responds by its DNS name.
error_or<> ask_by_name(api_client& api, const std::string& pod) {
  return create(
      api, "pods",
      fmt::format(
          R"({{"apiVersion":"v1","kind":"Pod","metadata":{{"name":"{}"}},"spec":{{"restartPolicy":"Never",)"
          R"("terminationGracePeriodSeconds":1,"containers":[{{"name":"ask","image":"{}","imagePullPolicy":"IfNotPresent",)"
          R"("command":["/bin/sh","-c","until wget -qO- http://web.default.svc.cluster.local; do usleep 20000; done"]}}]}}}})",
          pod, sample_image));
}

error_or<> await_sample(api_client& api, const std::string& pod) {
  const auto ready = [](appsv1::deployment web) {
    return web.status().ready_replicas() == replicas && web.status().observed_generation() >= web.generation();
  };
  if (auto ok = await(api, "apps/deployments", "web", ready); !ok) return ok;
  return await(api, "pods", pod, [](corev1::pod client) { return client.status().phase() == "Succeeded"; });
}

class startup_session {
public:
  explicit startup_session(const startup_options& options) : options_(options) {}

  error_or<> run() {
    for (std::size_t i = 0; i < options_.runs; ++i)
      if (auto ok = once(i); !ok) return failure(interrupted() ? "interrupted" : ok.error().message());
    return {};
  }

  void report(bench::report& to) {
    add(to, "startup", "process start to /readyz ok, empty directory", empty_);
    add(to, "restart", "process start to /readyz ok, existing directory", again_);
    add(to, "sample", "process start to 3 replicas ready and the Service answering by DNS name, image present",
        sample_);
    add(to, "sample-restart", "the same after a restart, with the pods still running", sample_again_);
  }

private:
  error_or<> once(std::size_t number) {
    const auto say = [&](std::string_view what) {
      progress_.say(fmt::format("run {} of {}: {}", number + 1, options_.runs, what));
    };
    auto cluster = own_cluster::prepare({options_.data_root, options_.runtime, 0});
    if (!cluster) return failure(cluster.error());
    if (options_.sample) {
      say("loading the image");
      if (auto ok = (*cluster)->run({"image", "load", options_.image_archive}); !ok) return ok;
    }
    say("starting");
    if (auto ok = start(**cluster, empty_, sample_, "ask-first", true); !ok) return ok;
    if (auto ok = (*cluster)->stop(); !ok) return ok;
    say("restarting");
    return start(**cluster, again_, sample_again_, "ask-again", false);
  }

  error_or<> start(own_cluster& cluster, histogram& ready, histogram& sample, const std::string& pod, bool first) {
    const auto took = cluster.start();
    if (!took) return failure(took.error());
    ready.record(static_cast<std::uint64_t>(took->count()));
    if (!options_.sample) return {};
    auto api = cluster.connect();
    if (!api) return failure(api.error());
    if (first)
      if (auto ok = apply_sample(**api); !ok) return ok;
    if (auto ok = ask_by_name(**api, pod); !ok) return ok;
    if (auto ok = await_sample(**api, pod); !ok) return ok;
    sample.record(static_cast<std::uint64_t>((own_cluster::clock::now() - cluster.started()).count()));
    return {};
  }

  static void add(bench::report& to, const char* name, const char* about, const histogram& times) {
    if (times.count() == 0) return;
    section out{name, about, {}, {}};
    out.figures.push_back({"runs", "runs", static_cast<double>(times.count()), "", 0});
    out.figures.push_back(milliseconds("min_ms", "min", times.min()));
    out.figures.push_back(milliseconds("p50_ms", "p50", times.at(0.5)));
    out.figures.push_back(milliseconds("max_ms", "max", times.max()));
    to.sections.push_back(std::move(out));
  }

  const startup_options& options_;
  progress progress_;
  histogram empty_, again_, sample_, sample_again_;
};

} // namespace

int run_startup(const startup_options& given) {
  auto options = given;
  if (options.runtime.empty()) options.runtime = ::geteuid() == 0 ? "embedded" : "hollow";
  if (options.sample && options.runtime != "embedded")
    return complain("--sample runs containers, so it requires root and --runtime embedded");
  if (options.sample && options.image_archive.empty())
    return complain("--sample requires --image-archive FILE; create the file with tools/sample/make-image FILE");
  catch_signals();
  auto out = open_report();
  out.facts.emplace_back("runtime", options.runtime);
  startup_session all(options);
  const auto ok = all.run();
  all.report(out);
  print_report(out, options.output);
  return ok ? 0 : complain(ok.error().message());
}

} // namespace troupe::tools::bench
