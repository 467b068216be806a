// The names under which reports show locks and external clients.
#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>
#include <sstream>

#include "harness/base/lists.hpp"
#include "harness/output/rows/row.hpp"

namespace lockmark::report {
namespace {

// A stored command ends with "***" in place of the arguments that are not files.
std::string program_in(const std::string& command) {
  std::string last;
  std::istringstream words(command);
  for (std::string word; words >> word;) {
    if (word != "***") last = word;
  }
  return last;
}

std::string client_path(const row& r) {
  return r.client_file.empty() ? program_in(r.client_command) : r.client_file;
}

bool is_shipped_client(const row& r) {
  return r.is_external() && !r.is_own_client();
}

std::string short_name(const row& r) {
  if (is_shipped_client(r)) {
    const std::string version = stored::value_named(r.implementation.options, "version");
    return version.empty() ? r.lock : r.lock + "@" + version;
  }
  if (!r.is_own_client()) return r.lock;
  if (!r.client_label.empty()) return r.client_label;
  const std::string path = client_path(r);
  return path.empty() ? "external client" : path.substr(path.rfind('/') + 1);
}

stored::named<std::string> options_in(const stored::run_record& run, const std::string& label) {
  stored::named<std::string> all;
  if (!label.empty()) all.emplace_back("", label);
  for (const auto& [name, value] : run.provenance.lock_options) {
    if (label.empty() || (name != "client" && name != "command")) all.emplace_back(name, value);
  }
  if (run.has_writes() && run.writes.mode != "locked") all.emplace_back("", run.writes.mode);
  return all;
}

}  // namespace

std::string lock_implementation::options_text() const {
  const auto item = [](const auto& o) { return (o.first.empty() ? "" : o.first + "=") + o.second; };
  return options.empty() ? "" : fmt::format(" [{}]", joined(options, item));
}

bool row::is_external() const {
  return lock.starts_with("exec/");
}

bool row::is_own_client() const {
  return lock == "exec/lock";
}

row lock_in(const stored::run_record& run) {
  constexpr std::string_view command_scheme = "exec:";
  row r;
  r.lock = run.run.lock;
  r.client_label = stored::value_named(run.provenance.server, "client.label");
  r.implementation = {run.run.implementation, options_in(run, r.client_label)};
  if (!r.is_own_client()) return r;
  r.client_file = stored::value_named(run.provenance.lock_options, "client");
  r.client_command = stored::value_named(run.provenance.lock_options, "command");
  const std::string& target = run.run.target;
  if (target.starts_with(command_scheme)) r.client_command = target.substr(command_scheme.size());
  return r;
}

std::string name_of_lock(const recorded_run& run) {
  return name_of_lock(lock_in(run));
}

std::string name_of_lock(const row& r) {
  return r.shown_name.empty() ? short_name(r) : r.shown_name;
}

std::string options_text(const row& r) {
  lock_implementation shown = r.implementation;
  // The name of the lock has these already.
  const stored::named<std::string> of_own_client{
      {"", r.client_label}, {"client", r.client_file}, {"command", r.client_command}};
  std::erase_if(shown.options, [&](const auto& option) {
    return r.is_own_client() ? std::ranges::contains(of_own_client, option)
                             : is_shipped_client(r) && option.first == "version";
  });
  return shown.options_text();
}

std::string name_with_options(const row& r) {
  return name_of_lock(r) + options_text(r);
}

std::vector<row> named(std::vector<row> rows) {
  std::map<std::string, const row*> measured;  // by client file
  for (const row& r : rows) {
    if (!r.client_file.empty() && !r.is_unmeasured()) measured.emplace(r.client_file, &r);
  }
  std::map<std::string, std::set<std::string>> sources;  // by short name
  for (row& r : rows) {
    // Only a client that has run has reported its label.
    if (r.is_unmeasured() && r.client_label.empty() && measured.contains(r.client_file)) {
      r.client_label = measured.at(r.client_file)->client_label;
    }
    r.shown_name = short_name(r);
    sources[r.shown_name].insert(r.client_source());
  }
  for (row& r : rows) {
    const std::string& source = r.client_source();
    if (sources.at(r.shown_name).size() == 1 || source.empty()) continue;
    r.shown_name = r.client_label.empty() ? source : fmt::format("{} ({})", r.shown_name, source);
  }
  return rows;
}

}  // namespace lockmark::report
