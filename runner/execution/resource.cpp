#include "runner/execution/resource.hpp"

#include <cstdlib>

#include "drivers/backends.hpp"
#include "drivers/connection_string.hpp"
#include "harness/engine/participants/assignment.hpp"
#include "harness/job/redaction.hpp"
#include "runner/jobs/run_names.hpp"
#include "runner/servers/admins.hpp"

namespace lockmark::cli {
namespace {

bool is_same_login(const std::string& one_url, const std::string& other_url) {
  const auto one = config::parse_target(one_url);
  const auto other = config::parse_target(other_url);
  return one && other && one->scheme == other->scheme && one->hosts == other->hosts &&
         one->path == other->path && one->user == other->user;
}

}  // namespace

void check_resource_target(const std::string& target) {
  if (const auto parsed = connection_string::translate(target); !parsed)
    throw usage_error("resource.target: the target {}", parsed.error().sentence);
  if (can_store_rows(expected_form(target))) return;
  throw usage_error("resource.target: {} cannot store rows; use a SQL database, such as {}",
                    config::redacted_argument(target), local_resource());
}

bool can_store_rows(std::string_view form) {
  return backends::of<&backend::make_resource>(form) != nullptr;
}

std::string local_resource() {
  return fmt::format("local:{}",
                     *std::ranges::find_if(backends::each<&backend::name>, can_store_rows));
}

std::string resource_target_of(const config::job& job, const lock_kind& lock,
                               const resolved_target& where) {
  if (!job.resource_target.empty()) check_resource_target(job.resource_target);
  if (!job.writes() || lock.rows != row_place::second_target) return "";
  if (const char* const started = std::getenv(resource_variable)) return started;
  if (!job.resource_target.empty() || can_store_rows(where.form)) return job.resource_target;
  if (!where.local_name.empty() || where.form == "memory") return local_resource();
  throw usage_error(
      "resource.target: is required, because {} cannot store rows; use --set resource.target=URL "
      "with a SQL database, or {}",
      where.redacted, local_resource());
}

std::optional<std::uint64_t> stock_of(const config::job& job) {
  return job.writes() ? std::optional(job.stock) : std::nullopt;
}

std::unique_ptr<driver> make_resource(const config::job& job, const lock_kind& lock,
                                      const std::string& url, const std::string& run_id) {
  if (!job.writes() || lock.rows != row_place::second_target) return nullptr;
  return backends::of<&backend::make_resource>(expected_form(url))(
      {url,
       names_of(job, run_id),
       {{"isolation", config::text_form<config::isolation_level>::print(job.row_isolation)}},
       "",
       job.stock});
}

run_resource::run_resource(const config::job& job, const resolved_target& lock_is,
                           const resolved_target* second, bool may_start_proxies)
    : where_(second != nullptr && !is_same_login(second->url, lock_is.url) ? *second : lock_is) {
  if (&where_ == &lock_is) return;
  url_ = where_.url;
  if (job.rtt == duration{} || !may_start_proxies) return;
  inject::local_injector::environment links;
  links.url = url_;
  links.latency = {job.rtt / 2, job.rtt_jitter / 2};
  network_ =
      std::make_unique<inject::local_injector>(std::move(links), std::vector<faults::fault_plan>{});
  url_ = network_->url_of();
}

option_values run_resource::for_participants(option_values options) const {
  if (!url_.empty()) options[run::resource_option] = url_;
  return options;
}

void run_resource::attach(run::setup& s, const std::string& lock_url) {
  rows_ = make_resource(s.job, s.lock, url_.empty() ? lock_url : url_, s.run_id);
  if (!rows_) return;
  s.resource = {rows_.get(), where_.redacted, url_.empty(), admin_for(where_, s.job, s.run_id),
                network_.get()};
  const auto server = config::parse_target(where_.url);
  if (url_.empty() || !server || !s.servers) return;
  s.secrets.insert(s.secrets.end(), {server->password, server->tls.key_password});
  std::ranges::copy(server->hosts, std::back_inserter(s.servers->hosts));
  std::ranges::move(server_programs_for(server->scheme), std::back_inserter(s.servers->programs));
}

}  // namespace lockmark::cli
