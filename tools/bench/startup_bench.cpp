#include "policies/api/views/apps_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/text/error.hpp"
#include "tools/bench/bench_namespace.hpp"
#include "tools/bench/benchmarks.hpp"
#include "tools/bench/event_feed.hpp"
#include "tools/bench/histogram.hpp"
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

void create(api_client& api, const std::string& resource, std::string body) {
  const auto path = collection(resource, "default");
  // The service account of a new cluster comes from a controller, a moment after the API answers.
  const auto limit = clock::now() + std::chrono::seconds(10);
  for (;;) {
    const auto made = api.post(path, body);
    if (made) return;
    if (made.error().code != 403 || clock::now() > limit || interrupted())
      throw command_error(fmt::format("cannot create an object in {}: {}", path, made.error().message));
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
}

/// Goes through the events of one object until `met`; the error says what the object looked like in the end.
template <class Condition>
void await(api_client& api, const std::string& resource, const std::string& name, const Condition& met) {
  event_feed feed(api, collection(resource, "default") + "?fieldSelector=metadata.name%3D" + name);
  const auto limit = clock::now() + sample_limit;
  std::string last = "never seen";
  while (clock::now() < limit) {
    if (interrupted()) throw command_error("interrupted");
    const auto event = feed.next(std::min(limit, clock::now() + std::chrono::milliseconds(200)));
    if (!event) continue;
    if (met(event->object)) return;
    const auto* status = api::object_at(event->object, {"status"});
    last = status == nullptr ? "without status" : api::json::serialize(*status);
  }
  throw command_error(fmt::format("{} {} is not ready after a minute: {}", resource, name, last));
}

/// Creates the sample's Deployment and Service in the namespace "default".
void apply_sample(api_client& api) {
  create(
      api, "apps/deployments",
      fmt::format(
          R"({{"apiVersion":"apps/v1","kind":"Deployment","metadata":{{"name":"web","labels":{{"app":"web"}}}},)"
          R"("spec":{{"replicas":{},"selector":{{"matchLabels":{{"app":"web"}}}},)"
          R"("template":{{"metadata":{{"labels":{{"app":"web"}}}},"spec":{{"terminationGracePeriodSeconds":2,)"
          R"("containers":[{{"name":"web","image":"{}","imagePullPolicy":"IfNotPresent","ports":[{{"containerPort":8080}}],)"
          R"("readinessProbe":{{"httpGet":{{"path":"/index.html","port":8080}},"periodSeconds":1}}}}]}}}}}}}})",
          replicas, sample_image));
  create(api, "services",
         R"({"apiVersion":"v1","kind":"Service","metadata":{"name":"web"},"spec":{"selector":{"app":"web"},)"
         R"("ports":[{"port":80,"targetPort":8080}]}})");
}

/// Creates a pod that succeeds once the Service responds by its DNS name.
void ask_by_name(api_client& api, const std::string& pod) {
  create(
      api, "pods",
      fmt::format(
          R"({{"apiVersion":"v1","kind":"Pod","metadata":{{"name":"{}"}},"spec":{{"restartPolicy":"Never",)"
          R"("terminationGracePeriodSeconds":1,"containers":[{{"name":"ask","image":"{}","imagePullPolicy":"IfNotPresent",)"
          R"("command":["/bin/sh","-c","until wget -qO- http://web.default.svc.cluster.local; do usleep 20000; done"]}}]}}}})",
          pod, sample_image));
}

void await_sample(api_client& api, const std::string& pod) {
  const auto ready = [](appsv1::deployment web) {
    return web.status().ready_replicas() == replicas && web.status().observed_generation() >= web.generation();
  };
  await(api, "apps/deployments", "web", ready);
  await(api, "pods", pod, [](corev1::pod client) { return client.status().phase() == "Succeeded"; });
}

class startup_session {
public:
  explicit startup_session(const startup_options& options) : options_(options) {}

  error_or<> run() try {
    for (std::size_t i = 0; i < options_.runs; ++i) once(i);
    return {};
  } catch (const command_error& reason) {
    return failure(interrupted() ? "interrupted" : reason.what());
  }

  void report(bench::report& to) {
    add(to, "startup", "process start to /readyz ok, empty directory", empty_);
    add(to, "restart", "process start to /readyz ok, existing directory", again_);
    add(to, "sample", "process start to 3 replicas ready and the Service answering by DNS name, image present",
        sample_);
    add(to, "sample-restart", "the same after a restart, with the pods still running", sample_again_);
  }

private:
  void once(std::size_t number) {
    const auto say = [&](std::string_view what) {
      progress_.say(fmt::format("run {} of {}: {}", number + 1, options_.runs, what));
    };
    auto cluster = unwrap(own_cluster::prepare({options_.data_root, options_.runtime, 0}));
    if (options_.sample) {
      say("loading the image");
      unwrap(cluster->run({"image", "load", options_.image_archive}));
    }
    say("starting");
    start(*cluster, empty_, sample_, "ask-first", true);
    unwrap(cluster->stop());
    say("restarting");
    start(*cluster, again_, sample_again_, "ask-again", false);
  }

  void start(own_cluster& cluster, histogram& ready, histogram& sample, const std::string& pod, bool first) {
    const auto took = unwrap(cluster.start());
    ready.record(static_cast<std::uint64_t>(took.count()));
    if (!options_.sample) return;
    auto api = unwrap(cluster.connect());
    if (first) apply_sample(*api);
    ask_by_name(*api, pod);
    await_sample(*api, pod);
    sample.record(static_cast<std::uint64_t>((own_cluster::clock::now() - cluster.started()).count()));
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
