#include "runner/agents/agents_inputs.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>

#include "deploy/local/registry.hpp"
#include "drivers/exec/sources/adapter_dependencies.hpp"
#include "drivers/postgres/connection/login_parameters.hpp"
#include "harness/base/async/credentials.hpp"
#include "harness/base/async/scope.hpp"
#include "harness/base/files.hpp"
#include "harness/base/input_file.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/base/url_text.hpp"
#include "harness/engine/agents/locality.hpp"
#include "harness/engine/participants/assignment.hpp"
#include "harness/job/faults/proxy/detour.hpp"
#include "runner/agents/passfile.hpp"
#include "runner/servers/transport.hpp"

namespace lockmark::cli {
namespace {

bool announces_servers(const config::target& t) {
  return t.scheme.contains("+sentinel") || t.scheme.contains("+cluster");
}

// Agents do not have the coordinator's environment.
std::string with_fixed_passwords(std::string url, const config::target& t) {
  if (t.query.contains("sentinel-password-env")) {
    url = with_parameter(url, "sentinel-password-env", "");
    url = with_parameter(url, "sentinel-password", t.sentinel_password);
  }
  if (t.query.contains("key-password-env") || t.query.contains("key-password-file")) {
    url = with_parameter(with_parameter(url, "key-password-env", ""), "key-password-file", "");
    url = with_parameter(url, "key-password", t.tls.key_password);
  }
  if (!t.query.contains("password-env")) return url;
  url = with_parameter(url, "password-env", "");
  const auto authority = url.find("://") + 3;
  const auto at = url.substr(0, url.find_first_of("/?", authority)).rfind('@');
  return fmt::format("{}{}:{}@{}", url.substr(0, authority), percent_encoded(t.user),
                     percent_encoded(t.password),
                     url.substr(at == std::string::npos ? authority : at + 1));
}

std::string credential_in(const std::string& path) {
  std::error_code missing;
  const std::uintmax_t size = std::filesystem::file_size(path, missing);
  if (missing || size > max_certificate_bytes) return {};
  std::string text(size, '\0');
  std::ifstream(path).read(text.data(), static_cast<std::streamsize>(size));
  return text;
}

// The driver uses the same defaults.
passfile_login login_of(const config::target& t) {
  postgres::login_parameters login = postgres::resolve_parameters(t);
  const std::string user = login["user"].empty() ? "postgres" : login["user"];
  return {
      .hosts = t.hosts, .database = login["dbname"].empty() ? user : login["dbname"], .user = user};
}

task<void> read_password(loop& l, password_source from, std::string& password) {
  const time_point deadline = l.now() + std::chrono::seconds{10};
  password = co_await current_password(l, from, password, deadline);
}

// The password command runs only on the coordinator, and agents get its output.
std::string password_from(const password_source& from, std::string initial) {
  const real_clock clock;
  loop l(clock);
  run_to_end(l, read_password(l, from, initial));
  return initial;
}

// All servers of the cluster that `t` leads to, if lockmark started it.
std::vector<local::server_info> started_servers(const config::target& t,
                                                const resolved_target& where) {
  if (where.own) return where.own->servers();
  for (const local::cluster_info& up : local::registry().status()) {
    const auto its = config::parse_target(up.target);
    if (its && its->hosts == t.hosts) return up.servers;
  }
  return {};
}

class input_collector {
 public:
  input_collector(const run::process_pool_setup& who, const resolved_target& where) {
    inputs_.options = {who.options.begin(), who.options.end()};
    std::string server = where.url;
    if (who.lock.name.find("exec/") != std::string_view::npos) {
      attach_option_files();
      if (where.form == "exec") server = option("server");
    }
    if (const auto parsed = config::parse_target(server)) {
      find_announced(*parsed, where);
      attach_passfile(*parsed);
    }
    for (std::uint32_t p = 0; p < who.job.participants; ++p) {
      const std::string url = who.target_of(p);
      inputs_.targets.push_back(where.form == "exec" ? command_target(url, server) : portable(url));
    }
    add_resource(where);
    if (who.job.trace_spool.empty()) return;
    inputs_.trace_spool = attach_file(fmt::format("the trace {}", who.job.trace_file),
                                      who.job.trace_spool, agents::max_trace_bytes);
  }

  agents::run_inputs take() { return std::move(inputs_); }

 private:
  std::string option(const std::string& name) const { return found_in(inputs_.options, name); }

  void add_resource(const resolved_target& where) {
    const auto parsed = config::parse_target(option(run::resource_option));
    if (!parsed) return;
    announced_.clear();
    passfile_.clear();
    owner_ = "the resource's ";
    find_announced(*parsed, where);
    attach_passfile(*parsed);
    const agents::participant_target rows = portable(option(run::resource_option));
    inputs_.options[run::resource_option] = rows.url;
    for (agents::participant_target& each : inputs_.targets)
      each.endpoints.append_range(rows.endpoints);
  }

  bool is_local_address(const host_port& address) {
    if (address.is_unix_socket()) return true;
    const auto [known, is_new] = is_loopback_.try_emplace(address.host);
    if (is_new) known->second = agents::resolves_to_loopback(address.host);
    return known->second;
  }

  // Returns the set's placeholder.
  std::string attach(agents::file_set set) {
    auto& all = inputs_.files;
    auto same = std::ranges::find(all, set.purpose, &agents::file_set::purpose);
    if (same == all.end()) same = all.insert(all.end(), std::move(set));
    return agents::placeholder(static_cast<std::size_t>(same - all.begin()));
  }

  std::string attach_file(std::string purpose, const std::filesystem::path& file,
                          std::uint64_t max_bytes, bool is_secret = false) {
    return attach({.purpose = std::move(purpose),
                   .files = {{.source = file, .name = file.filename()}},
                   .max_bytes = max_bytes,
                   .is_secret = is_secret});
  }

  std::string attach_credential(const std::string& purpose, std::function<std::string()> text) {
    return attach({.purpose = owner_ + purpose, .files = {}, .credential = std::move(text)});
  }

  // Agents read a rotating password from a file that follows its source on the coordinator.
  std::string with_password_file(const std::string& url, const std::string& parameter,
                                 const password_source& from, const std::string& initial) {
    if (!from.rotates()) return url;
    const auto text = [from, initial] { return password_from(from, initial); };
    return with_parameter(url, parameter, attach_credential(parameter, text));
  }

  // `t` has the servers' own addresses, not those of proxies.
  void attach_passfile(const config::target& t) {
    const auto file = t.query.find("passfile");
    if (file == t.query.end() || !has_file(file->second)) return;
    passfile_ = attach_credential("passfile", [path = file->second, login = login_of(t)] {
      return matching_passfile(credential_in(path), login);
    });
  }

  void attach_option_files() {
    if (const std::string file = option("client"); !file.empty()) {
      inputs_.options["client"] = attach(adapter_file_set(file));
    }
    if (const std::string file = option("config"); has_file(file)) {
      inputs_.options["config"] =
          attach_file("options.config " + file, file, agents::max_adapter_bytes, true);
    }
    if (const std::string command = option("command"); !command.empty()) {
      inputs_.options["command"] = with_attached_words(command);
    }
  }

  // Sends the source files that a command names, and its program if that has a relative path.
  // Other programs, including the links in a virtual environment, are the agent's own.
  std::string with_attached_words(const std::string& command) {
    std::vector<std::string> words;
    for (const std::string& word : words_in(command, " ")) {
      std::error_code unknown;
      const bool is_own_program = words.empty() && word.find('/') != std::string::npos &&
                                  !word.starts_with('/') &&
                                  !std::filesystem::is_symlink(word, unknown);
      const bool is_sent = has_file(word) && (is_own_program || exec::is_adapter_source(word));
      words.push_back(is_sent ? attach(adapter_file_set(word)) : word);
    }
    return joined(words, {}, " ");
  }

  // The target is the adapter's command, and options.server names the servers, if any.
  agents::participant_target command_target(const std::string& url, const std::string& server) {
    agents::participant_target target;
    if (!server.empty()) {
      target = portable(server);
      inputs_.options["server"] = target.url;
    }
    target.url = "exec:" + with_attached_words(url.substr(url.find(':') + 1));
    return target;
  }

  // Sentinel and Cluster tell clients about further servers, which need relays too.
  void find_announced(const config::target& t, const resolved_target& where) {
    const auto address = t.client_parameters.find("hostaddr");
    if (address != t.client_parameters.end() && agents::is_loopback(address->second)) {
      inputs_.relay_problem =
          owner_ +
          "hostaddr is a loopback address, which means the agent's own machine; remove it, and "
          "give the address as the host";
    }
    const auto is_local = [this](const host_port& h) { return is_local_address(h); };
    if (!announces_servers(t) || std::ranges::none_of(t.hosts, is_local)) return;
    inputs_.keeps_ports = true;
    for (const local::server_info& s : started_servers(t, where)) {
      const host_port each{"127.0.0.1", static_cast<std::uint16_t>(s.port)};
      announced_[each] = each;
    }
    if (!announced_.empty() || !t.nat.empty()) return;
    inputs_.relay_problem = fmt::format(
        "{} may announce further loopback addresses, which would mean the agent's own machine; use "
        "an address that agents can reach, or list every server, as in "
        "?nat=127.0.0.1:7001>127.0.0.1:7001,...",
        t.redacted());
  }

  agents::participant_target portable(const std::string& given) {
    std::string url = announced_.empty() ? given : faults::url_by(given, announced_);
    url = with_inherited_security(std::move(url));
    const auto t = config::parse_target(url);
    if (!t || t->hosts.empty()) return {.url = url, .endpoints = {}};
    url = with_fixed_passwords(url, *t);
    url = with_password_file(url, "password-file", t->password_from, t->password);
    url = with_password_file(url, "sentinel-password-file", t->sentinel_password_from,
                             t->sentinel_password);
    if (!passfile_.empty()) url = with_parameter(url, "passfile", passfile_);
    for (const char* name : {"ca", "cert", "key", "sslcrl"}) {
      const auto file = t->query.find(name);
      if (file == t->query.end() || !has_file(file->second)) continue;
      const auto text = [path = file->second] { return credential_in(path); };
      url = with_parameter(url, name, attach_credential(name, text));
    }
    agents::participant_target target{.url = url, .endpoints = {}};
    const auto add = [&](const host_port& address) {
      if (!is_local_address(address)) return;
      target.endpoints.push_back(
          {.address = address,
           .is_socket_folder = address.is_unix_socket() && t->scheme.starts_with("postgres")});
    };
    std::ranges::for_each(t->hosts, add);
    for (const auto& [announced, reached] : t->nat) add(reached);
    return target;
  }

  agents::run_inputs inputs_;
  std::string owner_;                        // of the credentials; empty for the lock's
  std::string passfile_;                     // its placeholder; empty if there is none
  faults::detours announced_;                // each address maps to itself
  std::map<std::string, bool> is_loopback_;  // by host name
};

}  // namespace

agents::file_set adapter_file_set(const std::filesystem::path& adapter) {
  const std::vector<std::filesystem::path> files = exec::find_local_sources(adapter).files;
  std::filesystem::path base = files.front().parent_path();
  for (const std::filesystem::path& file : files) {
    while (*file.lexically_relative(base).begin() == "..") base = base.parent_path();
  }
  agents::file_set set{.purpose = fmt::format("the adapter {}", adapter.string()),
                       .files = {},
                       .max_bytes = agents::max_adapter_bytes,
                       .is_adapter = true};
  set.files.reserve(files.size());
  for (const std::filesystem::path& file : files) {
    set.files.push_back({.source = file, .name = file.lexically_relative(base)});
  }
  return set;
}

agents::run_inputs inputs_for_agents(const run::process_pool_setup& who,
                                     const resolved_target& where) {
  return input_collector(who, where).take();
}

}  // namespace lockmark::cli
