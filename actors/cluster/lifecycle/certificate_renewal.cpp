#include "actors/cluster/lifecycle/certificate_renewal.hpp"
#include "actors/cluster/lifecycle/check_in.hpp"
#include "net/certificates/files.hpp"
#include "net/certificates/signing_request.hpp"
#include <filesystem>

namespace troupe::actors::cluster {

namespace {

constexpr std::chrono::milliseconds renewal_timeout{10'000};

/// Returns the function that saves a renewed certificate and its key as `<data-dir>/pki/<name>`.
auto credential_saver(const cluster_config& config, const std::string& name, node_disk& disk) {
  const auto directory = std::filesystem::path(config.data_dir) / "pki";
  return [directory, name, &disk](const net::certificates::credential& fresh) -> error_or<> {
    if (auto ok = net::certificates::replace(fresh, directory, name, disk); !ok)
      return tl::make_unexpected(ok.error().message());
    return {};
  };
}

task<error_or<join::renewed>> renew_certificate(node_context context, const cluster_config& c,
                                                std::string signing_request) {
  auto request = renew_request_of(c, context.host);
  request.signing_request = std::move(signing_request);
  try {
    const auto reply = co_await request_renewal(context, c, true, request, renewal_timeout);
    const join::renewed result{reply.certificate};
    co_return result;
  } catch (const node_removed& error) {
    co_return troupe::failure(error_code::unauthenticated, error.what());
  } catch (const command_error& error) {
    co_return troupe::failure(error.what());
  }
}

} // namespace

error_or<join::renewal_config> renewal_of(const cluster_config& c, node_host& host) {
  auto how = trust_of(c, host.disk());
  if (!how) return tl::make_unexpected(how.error());
  join::renewal_config out{.current = std::move(how->own).value()};
  out.common_name = "troupe node";
  out.addresses = kubelet_addresses(c);
  out.ask = [c, &host](const std::string& signing_request) {
    return unwrap(run_blocking(renew_certificate({host}, c, signing_request)));
  };
  out.keep = credential_saver(c, "node", host.disk());
  return out;
}

join::renewal_config local_renewal(const cluster_config& config, const pki& keys, local_certificate which,
                                   node_host& host) {
  const bool is_admin = which == local_certificate::admin;
  const auto wanted = is_admin ? admin_request() : server_request(config);
  join::renewal_config out{.current = is_admin ? keys.admin : keys.server, .common_name = wanted.common_name};
  out.ask = [authority = keys.authority, wanted, &host](const std::string& text) -> error_or<join::renewed> {
    auto holder = net::certificates::verify_signing_request(text);
    if (!holder) return failure(holder.error().message());
    auto made = net::certificates::issue_for(authority, *holder, wanted, {host.now(), leaf_life},
                                             net::certificates::system_random());
    if (!made) return failure(made.error().message());
    return join::renewed{std::move(*made)};
  };
  out.keep = credential_saver(config, is_admin ? "admin" : "apiserver", host.disk());
  out.removed = [] {};
  return out;
}

} // namespace troupe::actors::cluster
