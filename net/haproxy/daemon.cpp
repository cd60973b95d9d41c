#include "net/haproxy/daemon.hpp"
#include "net/certificates/certificate.hpp"
#include "net/certificates/files.hpp"
#include "net/owned/directory.hpp"
#include "net/owned/process.hpp"
#include "net/process/process.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <pwd.h>
#include <spdlog/spdlog.h>
#include <sys/socket.h>
#include <sys/un.h>

namespace troupe::net::haproxy {

namespace {

namespace fs = std::filesystem;

std::string path_in(const std::string& directory, std::string_view file) {
  return fmt::format("{}/{}", directory, file);
}

/// The answer to one line of the runtime API; nothing if no proxy gives one.
std::optional<std::string> ask_proxy(const std::string& directory, std::string line) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path_in(directory, socket_file).copy(address.sun_path, sizeof address.sun_path - 1);
  process::fd socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const timeval limit{5, 0};
  for (int option : {SO_RCVTIMEO, SO_SNDTIMEO})
    ::setsockopt(socket.number(), SOL_SOCKET, option, &limit, sizeof limit);
  line += '\n';
  if (::connect(socket.number(), reinterpret_cast<sockaddr*>(&address), sizeof address) != 0 ||
      ::send(socket.number(), line.data(), line.size(), MSG_NOSIGNAL) != static_cast<ssize_t>(line.size()))
    return std::nullopt;
  std::string out;
  char buffer[16 * 1024];
  for (;;) {
    auto size = ::recv(socket.number(), buffer, sizeof buffer, 0);
    if (size == 0) return out;
    if (size < 0 && errno != EINTR) return std::nullopt;
    if (size > 0) out.append(buffer, static_cast<std::size_t>(size));
  }
}

/// The present process and those that still finish their connections, told by how they were started.
std::vector<int> processes_of(const std::string& directory) {
  using namespace std::string_literals;
  const auto mark = "\0-D\0-f\0"s + path_in(directory, main_file) + '\0';
  return owned::find_processes([&](const std::string& arguments) {
    const auto found = arguments.find(mark);
    return found != arguments.npos && found == arguments.find('\0');
  });
}

proxy_process inspect_proxy(int pid) {
  proxy_process out{.pid = pid};
  std::string status;
  std::getline(std::ifstream(fmt::format("/proc/{}/stat", pid)), status);
  auto fields = std::string_view(status).substr(status.rfind(')') + 1);
  constexpr int spaces_before_start_time = 20; // See proc_pid_stat(5).
  for (int i = 0; i < spaces_before_start_time; ++i)
    text::take_until(fields, ' ');
  out.start_time = text::leading_number<std::uint64_t>(fields);
  std::error_code error;
  for (fs::directory_iterator at(fmt::format("/proc/{}/fd", pid), error), end; !error && at != end; at.increment(error))
    ++out.open_files;
  return out;
}

void kill_surplus_proxies(const std::string& directory) {
  std::vector<proxy_process> all;
  for (const int pid : processes_of(directory))
    all.push_back(inspect_proxy(pid));
  for (const int pid : surplus_processes(std::move(all))) {
    const auto old =
        owned::process::verified(pid, [&] { return std::ranges::count(processes_of(directory), pid) > 0; });
    if (old && old->signal(SIGKILL))
      spdlog::warn("ingress: old_proxy_killed pid={} reason=\"more than {} replaced processes have connections\"", pid,
                   old_processes_max);
  }
}

/// The first alert, without the prefix of its line.
std::string first_alert(const process::outcome& ended) {
  if (ended.timed_out) return "timed out";
  std::string_view text = ended.err;
  if (auto alert = text.find("[ALERT]"); alert != text.npos) text.remove_prefix(alert);
  text = text.substr(0, text.find('\n'));
  if (auto colon = text.rfind(" : "); colon != text.npos) text.remove_prefix(colon + 3);
  return text.empty() ? fmt::format("exited with code {}", ended.code) : std::string(text);
}

/// Classifies HAProxy's alert. A port conflict has the code `in_use`.
error start_error(const std::string& alert, const settings& config, const routing_table& table) {
  if (alert.find("Address already in use") == alert.npos) return alert;
  const auto mentions = [&](auto port) { return alert.find(fmt::format(":{}]", port)) != alert.npos; };
  for (const auto& [port, frontend] : table.frontends)
    if (mentions(port))
      return {error_code::in_use, fmt::format("node port {} of a Gateway is in use by another process", port)};
  const bool https = mentions(config.https_port);
  return {error_code::in_use,
          fmt::format("port {} is in use by another process; stop that process, or choose another port with "
                      "--ingress-{}-port",
                      https ? config.https_port : config.http_port, https ? "https" : "http")};
}

error_or<> first_look(const policies::http_routes::certificate& certificate) {
  // For such a block, wherever it stands, the program would wait for a password at the terminal.
  if (pem_of(certificate).find("ENCRYPTED") != std::string::npos)
    return failure("it contains a password-protected PEM block");
  return certificates::check_key_pair(certificate.chain_pem, certificate.key_pem);
}

/// Keys that are not used any more go.
error_or<> write_files(const std::string& directory, const configuration& wanted) {
  for (auto& [name, text] : wanted.files) {
    auto path = path_in(directory, name);
    if (name.ends_with(".pem") && ::access(path.c_str(), F_OK) == 0) continue;
    if (auto done = certificates::save_private(path, text); !done) return done;
  }
  std::error_code error;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    auto name = at->path().filename().string();
    if ((name.ends_with(".pem") || name.ends_with(".list") || name.ends_with(".lua")) &&
        name != fallback_certificate_file && !wanted.files.contains(name))
      ::unlink(at->path().c_str());
  }
  return {};
}

} // namespace

std::vector<int> surplus_processes(std::vector<proxy_process> all) {
  constexpr std::size_t kept = old_processes_max + 1, newest_kept = 4;
  std::vector<int> out;
  if (all.size() <= kept) return out;
  std::ranges::sort(all, std::greater(), &proxy_process::start_time);
  std::ranges::stable_sort(all.begin() + newest_kept, all.end(), std::greater(), &proxy_process::open_files);
  for (auto i = kept; i < all.size(); ++i)
    out.push_back(all[i].pid);
  return out;
}

std::optional<server_commands> commands_for_servers(const routing_table& table, std::string_view state) {
  if (text::take_until(state, '\n') != "1") return std::nullopt; // The version of the format.
  std::map<std::string, bool> enabled;                           // by "<backend>/<server>"
  while (!state.empty()) {
    auto line = text::take_until(state, '\n');
    if (line.empty() || line.starts_with('#')) continue;
    std::string_view columns[7];
    for (auto& column : columns)
      column = text::take_until(line, ' ');
    if (columns[3] != remote_server) enabled[fmt::format("{}/{}", columns[1], columns[3])] = columns[6] == "0";
  }
  server_commands out;
  for (auto& [name, backend] : table.backends) {
    auto prefix = backend_name(name) + '/';
    for (auto& endpoint : backend.endpoints) {
      auto server = prefix + server_name(endpoint);
      auto known = enabled.extract(server);
      if (!known) out.needed.push_back("add server " + prefix + server_line(endpoint, backend));
      // HAProxy before 3.0 gives an added server its cookie only on this command.
      if (!known && backend.options && backend.options->affinity)
        out.needed.push_back("enable dynamic-cookie backend " + backend_name(name));
      if (!known || !known.mapped()) out.needed.push_back("enable server " + server);
    }
  }
  for (auto& [server, in_use] : enabled) {
    if (in_use) out.needed.push_back("disable server " + server);
    out.clean_up.push_back("del server " + server);
  }
  return out;
}

error_or<> daemon::prepare(std::chrono::system_clock::time_point now) {
  if (how_.directory.find_first_of("'\n") != std::string::npos)
    return failure(fmt::format(
        "the path {} contains a quote or a newline, which HAProxy's configuration does not allow", how_.directory));
  const auto exists = [](const std::string& user) {
    passwd entry{}, *found = nullptr;
    char room[4096];
    return ::getpwnam_r(user.c_str(), &entry, room, sizeof room, &found) == 0 && found;
  };
  if (!exists(how_.user)) how_.user = exists("nobody") ? "nobody" : "";
  std::error_code error;
  fs::create_directories(path_in(how_.directory, empty_directory), error);
  if (error) return failure(fmt::format("{}: {}", how_.directory, error.message()));
  if (auto closed = owned::directory(how_.directory).set_mode(0700); !closed) return closed;
  if (auto opened = owned::directory(how_.directory).set_mode(empty_directory, 0755); !opened) return opened;
  auto fallback = path_in(how_.directory, fallback_certificate_file);
  if (fs::exists(fallback, error)) return {};
  auto made = certificates::make_authority("Troupe ingress fallback", {now}, certificates::system_random());
  if (!made) return failure(made.error());
  return certificates::save_private(fallback, made->certificate_pem + made->key.private_pem());
}

std::optional<std::string> daemon::running_digest() const {
  constexpr std::string_view label = "\ndescription: ";
  const auto info = ask_proxy(how_.directory, "show info").value_or("");
  auto begin = info.find(label);
  if (begin == std::string::npos) return std::nullopt;
  begin += label.size();
  return info.substr(begin, info.find('\n', begin) - begin);
}

bool daemon::is_serving() const { return running_digest() == digest_; }

bool daemon::update_servers(const routing_table& table) const {
  auto look = [&] { return commands_for_servers(table, ask_proxy(how_.directory, "show servers state").value_or("")); };
  auto commands = look();
  if (!commands) return false;
  for (auto* list : {&commands->needed, &commands->clean_up})
    for (auto& command : *list)
      if (!ask_proxy(how_.directory, command)) return false;
  // Answers are prose that differs between releases; the state tells whether they were obeyed.
  if (!commands->needed.empty()) commands = look();
  return commands && commands->needed.empty();
}

error_or<> daemon::bring_to(const routing_table& table) {
  auto wanted = configure(how_, table);
  digest_ = wanted.digest;
  auto present = running_digest();
  if (present == wanted.digest && update_servers(table)) return {};
  if (auto written = write_files(how_.directory, wanted); !written) return written;
  text::command_line argv{program_, "-D", "-f", path_in(how_.directory, main_file)};
  if (present) argv.add({"-x", path_in(how_.directory, socket_file)});
  if (auto old = processes_of(how_.directory); !old.empty()) {
    argv.add({"-sf"});
    for (int pid : old)
      argv.add({std::to_string(pid)});
  }
  auto ended = process::run({.argv = std::move(argv)});
  if (!ended.ok()) return failure(start_error(first_alert(ended), how_, table));
  kill_surplus_proxies(how_.directory);
  return {};
}

/// The program refuses more than a look at the pair finds, as keys that are too short.
error_or<> daemon::judge(const policies::http_routes::certificate& certificate) const {
  auto pem = path_in(how_.directory, "trial.pem"), file = path_in(how_.directory, "trial.cfg");
  if (!certificates::save_private(pem, pem_of(certificate)) ||
      !certificates::save_private(file,
                                  "global\n  default-path config\n  ssl-load-extra-files none\n"
                                  "frontend trial\n  timeout client 1s\n  bind 127.0.0.1:443 ssl crt trial.pem\n"))
    return {};
  auto ended = process::run({.argv = {program_, "-c", "-f", file}});
  ::unlink(pem.c_str());
  if (ended.code <= 0 || ended.timed_out) return {};
  return failure("HAProxy cannot use it; the key may be too short, or the chain damaged or weakly signed");
}

void daemon::leave_out_bad_certificates(routing_table& table, outcome& to, bool ask_program) {
  std::map<std::string, verdict> kept;
  for (auto& [name, certificate] : table.certificates) {
    auto digest = text::sha256_hex(pem_of(certificate));
    auto [known, fresh] = verdicts_.try_emplace(digest);
    auto& judged = known->second;
    if (fresh) judged.usable = first_look(certificate);
    if (ask_program && !judged.final && judged.usable) judged = {judge(certificate), true};
    if (!judged.usable) to.refused[name] = judged.usable.error().message();
    kept[digest] = judged;
  }
  if (!ask_program) verdicts_ = std::move(kept);
  for (auto& [name, why] : to.refused)
    table.certificates.erase(name);
}

void daemon::disable_rejected(routing_table& table, outcome& to, bool ask_program) {
  auto digest_of = [&](const std::string& owner) { return configure(how_, part_of(table, {owner})).digest; };
  auto accepts = [&](const routing_table& part) {
    // A running proxy has read its files, and `bring_to` writes them again before it starts one.
    if (!write_files(how_.directory, configure(how_, part))) return true;
    const auto ended = process::run({.argv = {program_, "-c", "-f", path_in(how_.directory, main_file)}});
    return ended.code <= 0 || ended.timed_out;
  };
  if (ask_program)
    for (const auto& owner : rejected_owners(table, accepts))
      rejected_[owner] = digest_of(owner);
  else
    std::erase_if(rejected_, [&](auto& entry) { return entry.second != digest_of(entry.first); });
  for (const auto& [owner, digest] : rejected_)
    if (to.disabled.insert(owner).second) disable_owner(table, owner);
}

outcome daemon::serve(routing_table table, std::chrono::system_clock::time_point now) {
  outcome out;
  auto failed = [&](std::string reason, std::string error) {
    return outcome{running_digest().has_value(), std::move(reason), std::move(error), std::move(out.refused),
                   std::move(out.disabled)};
  };
  if (!program_.starts_with('/') && process::find_program(program_).empty())
    return failed("ProxyNotInstalled", fmt::format("{} is not installed; run 'apt-get install haproxy'", program_));
  if (auto ready = prepare(now); !ready) return failed("ProxyFailed", ready.error().message());
  leave_out_bad_certificates(table, out, false);
  disable_rejected(table, out, false);
  auto done = bring_to(table);
  if (!done) {
    auto refused = out.refused.size() + out.disabled.size();
    leave_out_bad_certificates(table, out, true);
    if (done.error().code() != error_code::in_use) disable_rejected(table, out, true);
    if (out.refused.size() + out.disabled.size() > refused) done = bring_to(table);
  }
  if (!done && done.error().code() == error_code::in_use) return failed("PortInUse", done.error().message());
  if (!done) return failed("ProxyFailed", "HAProxy failed to start: " + done.error().message());
  for (auto& [digest, judged] : verdicts_)
    judged.final = true;
  out.running = true;
  return out;
}

error_or<> stop(const std::string& directory) {
  int stuck = 0;
  owned::process::for_each([&] { return processes_of(directory); },
                           [&](const owned::process& proxy) {
                             if (proxy.signal(SIGKILL) && !proxy.wait(std::chrono::seconds(10))) stuck = proxy.pid();
                           });
  if (stuck != 0) return failure(fmt::format("process {} did not exit after SIGKILL", stuck));
  return owned::directory(directory).remove_self();
}

routing_table part_of(const routing_table& table, const std::set<std::string>& owners) {
  routing_table out;
  for (const auto& [name, backend] : table.backends)
    if (backend.options && owners.contains(backend.options->owner)) out.backends.emplace(name, backend);
  for (const auto& route : table.routes)
    if (out.backends.contains(route.second)) out.routes.insert(route);
  return out;
}

std::set<std::string> rejected_owners(const routing_table& table,
                                      const std::function<bool(const routing_table&)>& accepts) {
  std::vector<std::set<std::string>> groups(1);
  for (const auto& [name, backend] : table.backends)
    if (backend.options) groups[0].insert(backend.options->owner);
  std::set<std::string> out;
  // If even an empty table is rejected, no Ingress is the cause.
  if (groups[0].empty() || !accepts({})) return out;
  while (!groups.empty()) {
    auto group = std::move(groups.back());
    groups.pop_back();
    if (accepts(part_of(table, group))) continue;
    if (group.size() == 1) {
      out.merge(group);
      continue;
    }
    const auto middle = std::next(group.begin(), std::ssize(group) / 2);
    groups.emplace_back(group.begin(), middle);
    groups.emplace_back(middle, group.end());
  }
  return out;
}

void disable_owner(routing_table& table, const std::string& owner) {
  using policies::http_routes::path_match;
  const auto part = part_of(table, {owner});
  for (const auto& [name, backend] : part.backends) {
    auto& closed = table.backends[name] = {};
    closed.treats.refusal = 503;
    if (backend.options && backend.options->restricted) closed.options.emplace().restricted = true;
  }
  for (const auto& [what, name] : part.routes) {
    if (what.how != path_match::regex) continue;
    table.routes.erase(what);
    // A comment pads the prefix to the old length, so that the route keeps its precedence.
    std::string prefix(what.path.find('|') < what.path.find('(') ? ""
                                                                 : policies::http_routes::literal_prefix(what.path));
    if (prefix.size() < what.path.size() && !prefix.empty() &&
        std::string_view("?*{").find(what.path[prefix.size()]) != std::string_view::npos)
      prefix.pop_back();
    prefix += "(?#" + std::string(what.path.size() - std::min(what.path.size(), prefix.size() + 4), '-') + ')';
    if (table.backends[name].options) table.routes[{what.host, prefix, path_match::regex}] = name;
  }
}

} // namespace troupe::net::haproxy
