#include "studies/audit/audit_command.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "drivers/combined.hpp"
#include "drivers/connection_string.hpp"
#include "harness/analysis/saving/build_info.hpp"
#include "harness/base/async/scope.hpp"
#include "harness/base/files.hpp"
#include "harness/base/input_file.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/redact.hpp"
#include "harness/base/strings.hpp"
#include "harness/base/whole_number.hpp"
#include "harness/job/redaction.hpp"
#include "harness/job/values/quantity.hpp"
#include "harness/measure/host/host.hpp"
#include "harness/output/junit/junit.hpp"
#include "harness/output/provenance.hpp"
#include "harness/output/sheet/sheet.hpp"
#include "runner/console/output_file.hpp"
#include "runner/console/progress.hpp"
#include "runner/console/terminal.hpp"
#include "runner/execution/execute.hpp"
#include "runner/jobs/job_template.hpp"
#include "runner/next_step.hpp"
#include "runner/saved_command.hpp"
#include "runner/saving/command_ledger.hpp"
#include "runner/saving/junit_names.hpp"
#include "runner/servers/admins.hpp"
#include "runner/servers/any_server.hpp"
#include "runner/servers/lock_names.hpp"
#include "studies/audit/audit.hpp"
#include "studies/audit/audit_subject.hpp"
#include "studies/audit/case_list.hpp"
#include "studies/audit/report/accepted.hpp"
#include "studies/audit/report/formats.hpp"

namespace lockmark::cli {
namespace {

using namespace std::chrono_literals;

std::string group_of_case(const audit::case_result& c) {
  return c.id.substr(0, c.id.find('.'));
}

std::vector<std::string> group_lines(std::vector<audit::case_result> cases) {
  const std::size_t skipped =
      std::erase_if(cases, [](const auto& c) { return !c.shown.finding.empty(); });
  constexpr std::size_t groups_per_line = 4;
  const std::vector<std::string> groups = distinct(cases, group_of_case);
  std::vector lines{
      fmt::format("{} in {}:", counted(cases.size(), "case"), counted(groups.size(), "group"))};
  for (std::size_t i = 0; i < groups.size(); ++i) {
    (i % groups_per_line == 0 ? lines.emplace_back("  ") : lines.back().append("     ")) +=
        fmt::format("{:<11}{:>3}", groups[i], std::ranges::count(cases, groups[i], group_of_case));
  }
  if (skipped > 0)
    lines.push_back(fmt::format("Skipped for this lock: {}.", counted(skipped, "case")));
  lines.emplace_back();
  lines.emplace_back(
      "Add --case 'GROUP.*' to list the cases of a group, or --verbose to list all.");
  return lines;
}

std::string case_lines(const std::vector<audit::case_result>& cases) {
  std::string lines;
  for (const audit::case_result& c : cases) {
    const std::string& reason = c.shown.finding;
    lines +=
        fmt::format("{:<29} {}\n", c.id, reason.empty() ? c.title : "(skipped: " + reason + ")");
  }
  return lines;
}

std::string each_case_json(const std::vector<audit::case_result>& cases) {
  nlohmann::ordered_json all = nlohmann::ordered_json::array();
  for (const audit::case_result& c : cases) {
    all.push_back({{"id", c.id}, {"title", c.title}, {"skip_reason", c.shown.finding}});
  }
  return all.dump(2) + "\n";
}

// A terminal gets only the size of each group, unless --case or --verbose asks for more.
void list_cases(const std::vector<audit::case_result>& cases, const audit_options& given) {
  if (given.output.format == "json") return print_result(each_case_json(cases));
  report::sheet summary;
  summary.conclusion.add_all(group_lines(cases), report::text_role::paragraph);
  print_listing(summary, case_lines(cases), given.output.verbose || !given.plan.only.empty());
}

// The cases that match --case, for any lock.
std::vector<audit::case_result> cases_without_server(const audit_options& given) {
  std::vector<audit::case_result> cases;
  for (const audit::audit_case& c : audit::all_cases({})) {
    if (audit::selects_case(given.plan.only, c.id)) cases.push_back({c.id, c.title});
  }
  if (cases.empty()) {
    fmt::print(stderr, "No case matches --case. Add --on for the cases that depend on a lock.\n");
  }
  return cases;
}

duration read_expiry(std::string_view option, const std::string& text) {
  const auto value = config::parse_duration(text);
  if (!value) throw usage_error("{}: {}", option, value.error().sentence);
  if (*value < 1s || *value > audit::longest_case_lease)
    throw usage_error("{}: must be between 1s and 10s", option);
  return *value;
}

duration read_audit_budget(const std::string& text) {
  if (text.empty()) return {};
  const auto value = config::parse_duration(text);
  if (!value) throw usage_error("--budget: {}", value.error().sentence);
  if (*value > 24h) throw usage_error("--budget: must be at most 24h");
  return *value;
}

std::uint64_t read_audit_seed(const std::string& text) {
  if (const auto seed = whole_number<std::uint64_t>(text)) return *seed;
  throw usage_error("--seed: must be a whole number from 0 to {}", UINT64_MAX);
}

// The audit has no load, so most job keys would be ignored.
void check_settings(const std::vector<std::string>& set) {
  for (const std::string& setting : set) {
    const std::string key = setting.substr(0, setting.find('='));
    if (key.starts_with("options.") || key == "lock" || key == "prefix" || key == "connections") {
      continue;
    }
    throw usage_error(
        "--set {}: audit accepts only lock, options.NAME, prefix and connections; see also --lease "
        "and --session-timeout",
        config::redacted_setting(setting));
  }
}

// `given` is a target in any form that --on accepts.
std::string target_to_rerun(const std::string& given) {
  const auto read = connection_string::translate(given);
  if (!read) return config::redacted_target(given);
  const config::target& whole = read->target;
  const bool is_elsewhere = whole.password_from.rotates() || whole.query.contains("password-env");
  const bool is_open = whole.sentinel_password.empty() && (whole.password.empty() || is_elsewhere);
  const bool has_hidden_parameter = whole.redacted().contains("=***");
  if (is_open && !has_hidden_parameter && without_credentials(read->url) == read->url) {
    return read->url;
  }
  // A URL that names a file or variable for its password needs no placeholder for it.
  std::string shown = whole.redacted();
  constexpr std::string_view placeholder = ":***@";
  const std::size_t at = shown.find(placeholder);
  if (!is_elsewhere || at == std::string::npos) return shown;
  return shown.replace(at, placeholder.size(), shown[at - 1] == '/' ? "" : "@");
}

std::string setting_to_rerun(const std::string& setting) {
  constexpr std::string_view key = "options.command=";
  std::string shown = config::redacted_setting(setting);
  if (!setting.starts_with(key) || shown.substr(key.size()) == hidden) return shown;
  // Reports leave out the program's folder, which the command needs.
  const std::size_t program = setting.find_first_not_of(' ', key.size());
  const std::string path = setting.substr(program, setting.find(' ', program) - program);
  return shown.insert(key.size(), path.substr(0, path.rfind('/') + 1));
}

// The command that repeats the audit. Only secrets differ from what the user typed.
std::string rerun_command(const context& c, const audit_options& g, const std::string& target) {
  std::string command = without_home(own_name(c)) + " audit";
  const auto add = [&command](std::string_view option, const std::string& value) {
    if (value.empty()) return;
    command += fmt::format(" {} {}", option, shell_word(value));
  };
  if (g.target().starts_with("local:")) {
    const bool has_settings = g.target().find('?') != std::string::npos;
    command += " --on " + (has_settings ? shell_word(g.target()) : g.target());
  } else {
    add("--on", target_to_rerun(target));
  }
  for (const std::string& lock : g.locks) add("--lock", lock);
  for (const std::string& client : g.clients) add("--client", client);
  add("--prefix", g.load.prefix);
  for (const std::string& setting : g.set) add("--set", setting_to_rerun(setting));
  add("--lease", g.lease == audit_options{}.lease ? "" : g.lease);
  add("--session-timeout", g.session_timeout);
  add("--seed", g.seed == audit_options{}.seed ? "" : g.seed);
  return command;
}

task<void> read_server_versions(loop& l, driver& of, description& versions) {
  versions = co_await server_versions(l, of);
}

void add_provenance(const catalogue& known, const resolved_target& where, const std::string& prefix,
                    audit::audit_result& result) {
  description versions;
  if (where.form != any_server_form) {
    const lock_kind& usual = known.lock(known.usual_lock(where.form, config::default_job()));
    const auto asker =
        usual.make({where.url, {new_run_id(), {"k0"}, prefix}, lock_options(usual, {})});
    const real_clock clock;
    loop l{clock};
    run_to_end(l, read_server_versions(l, *asker, versions));
  }
  const run::host_facts host = run::describe_host();
  stored::provenance_section section;
  section.host.cpu_model = host.cpu_model;
  section.host.cores = static_cast<std::uint64_t>(host.cores);
  section.server.assign(versions.begin(), versions.end());
  const report::provenance facts = report::provenance_of_section(section);
  result.cpu = facts.cpu;
  result.server_version = facts.server_version;
  result.lockmark_version = run::this_build().version;
}

// The script or program in options.command, which is also the title of a run. It may be empty.
std::string file_in_command(const config::job& job) {
  const auto command = job.options.find("command");
  if (command == job.options.end()) return "";
  std::string last;
  const std::string shown = shown_command(command->second);
  for (const std::string_view word : lockmark::split(shown, ' ')) {
    if (word != hidden) last = word;
  }
  return last;
}

std::string progress_text(const audit::audit_progress& p) {
  std::string cases = fmt::format("{} of {} cases", p.done, p.all);
  if (!p.left || p.done == p.all) return cases;
  const auto rounded = std::chrono::ceil<std::chrono::duration<std::int64_t, std::deca>>(*p.left);
  return fmt::format("{}, about {} left", cases,
                     time_left(std::chrono::duration<double>(rounded).count()));
}

// One updating line on a terminal, and otherwise a plain line now and then.
class progress_lines {
 public:
  explicit progress_lines(bool quiet)
      : display_("audit", quiet), is_logged_(!quiet && !screen_of(stderr).in_place) {}

  void show(const std::string& activity) {
    display_.announce(activity);
    const time_point now = real_clock{}.now();
    if (!is_logged_ || now < next_line_) return;
    next_line_ = now + 10s;
    fmt::print(stderr, "audit: {}\n", activity);
  }
  void clear() { display_.clear(); }

 private:
  progress_display display_;
  bool is_logged_;
  time_point next_line_{};
};

audit::audit_result audit_target(const context& c, const audit_options& g, const std::string& id,
                                 const std::filesystem::path& folder,
                                 const std::vector<audit::accepted_line>& accepted) {
  config::job job = job_with_lock(c.known, job_template("contended"), g);
  const duration lease = read_expiry("--lease", g.lease);
  const duration session_timeout =
      read_expiry("--session-timeout", g.session_timeout.empty() ? "4s" : g.session_timeout);
  audit::audit_plan plan = g.plan;
  for (std::string& glob : plan.only) glob = printable(glob);
  plan.budget = read_audit_budget(g.budget);
  plan.seed = read_audit_seed(g.seed);
  progress_lines display(g.output.quiet);
  inject::fault_needs needs;
  needs.own_servers = true;
  needs.kept_data = true;
  const std::string target = target_for(g.target(), is_own_client(job.lock));
  resolved_target where = resolve_target(target, needs, {.counts_state = true});
  audit::subject s = audit_subject(c.known, where, job);
  // The keys have the id of the folder, except in cases that need a run of their own.
  s.new_run_id = [unused = std::make_shared<std::string>(id)] {
    return unused->empty() ? new_run_id() : std::exchange(*unused, {});
  };
  s.lease = lease;
  s.session_timeout = g.session_timeout.empty() && where.own ? 3s : session_timeout;
  if (!g.plan.lists_only) {
    create_private_folders(folder);
    s.client_log = folder / "adapter.log";
  }
  // A user's server may limit its connections.
  if (plan.lanes == 0 && !where.own) plan.lanes = audit::audit_plan{}.lanes;
  plan.interrupts = &interrupts();
  plan.make_admin = [&where, &job](loop& l, const std::string& run_id) {
    const admin_maker make = admin_for(where, job, run_id);
    return make ? make(l) : nullptr;
  };
  plan.make_stand_in = stand_in_for(c.known, where, job);
  plan.on_progress = [&display](const audit::audit_progress& p) { display.show(progress_text(p)); };
  if (g.fail_fast) {
    plan.ends_audit = [&accepted](const audit::case_result& failed) {
      return audit::is_new_failure(failed, accepted);
    };
  }
  display.show("recording the client's requests");
  const std::string started = iso8601_utc(wall_time_ns());
  audit::audit_result result = audit::run_audit(s, plan);
  display.clear();
  result.target = where.redacted;
  result.started_utc = started;
  if (!g.plan.lists_only) add_provenance(c.known, where, job.prefix, result);
  result.rerun = rerun_command(c, g, target);
  if (result.client_file.empty()) result.client_file = file_in_command(job);
  result.name = audit::lock_name(s.kind.name, printable(result.client_label), result.client_file);
  result.lock = printable(result.lock);
  result.client = printable(result.client);
  return result;
}

}  // namespace

int run_audit(const context& c, const audit_options& g) {
  if (g.target().empty() && g.plan.lists_only) {
    list_cases(cases_without_server(g), g);
    return 0;
  }
  if (g.target().empty()) {
    throw usage_error("--on is required; for example, --on local:redis starts a temporary server");
  }
  check_settings(g.set);
  std::vector<audit::accepted_line> accepted;
  if (!g.accept.empty()) {
    accepted = audit::read_accepted(read_input_file(g.accept, max_config_bytes), g.accept);
  }
  const output_file junit("--junit", g.output.junit);
  // The audit starts many short-lived clients and does not measure their speed.
  setenv("LOCKMARK_QUICK_START", "1", 0);
  interrupts();
  const std::string id = new_run_id();
  const auto folder = std::filesystem::path(g.output.out) / (id + "-audit");
  command_ledger ledger("audit", folder, false);
  if (!g.plan.lists_only) {
    ledger.begin();
    junit.replace_stale(junit_text(ledger.so_far({}), g.saved));
  }
  audit::audit_result result;
  try {
    result = audit_target(c, g, id, folder, accepted);
  } catch (const std::exception& e) {
    ledger.save_error({});
    std::error_code has_log;
    std::filesystem::remove(folder, has_log);
    const report::test_case error = report::unmeasured("audit", "audit", without_logins(e.what()));
    if (junit) junit.write(report::junit_xml(with_junit_names({error}, g.saved)));
    throw;
  }
  if (g.plan.lists_only) {
    list_cases(result.cases, g);
    return 0;
  }

  audit::apply_accepted(result, accepted);
  const bool is_verbose = g.output.verbose || result.cases.size() == 1;
  report::output page = ledger.ended(audit::output_of(result, is_verbose), false);
  const bool is_saved = save(folder / "audit.json", report::render(page, "json")) &&
                        save(folder / "accept.txt", audit::accepted_text(result)) &&
                        save(folder / "audit.html", report::render(page, "html")) &&
                        ledger.save(page.obligations);
  if (!is_saved) {
    const std::string problem = "the report could not be saved in " + printable(folder.string());
    print_message("lockmark: " + problem);
    page.obligations.add(verdicts::ledger_of_error(problem));
    ledger.save(page.obligations);
  }
  if (junit) junit.write(junit_text(page, g.saved));
  print_result(g.output.format == "junit" ? junit_text(page, g.saved)
                                          : rendered(page, g.output.format, is_verbose));
  if (is_saved && !g.output.quiet)
    fmt::print(stderr, "Report: {}\n", (folder / "audit.html").string());
  return verdicts::conclude(page.obligations).exit_status();
}

report::output open_audit(const std::filesystem::path& file, bool verbose) {
  const audit::audit_result audited = audit::read_audit(read_result_file(file), file.string());
  return audit::output_of(audited, verbose || audited.cases.size() == 1);
}

}  // namespace lockmark::cli
