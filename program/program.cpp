#include "program/program.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <iterator>
#include <map>
#include <sstream>
#include <string>
#include <utility>

#include "deploy/local/error.hpp"
#include "harness/analysis/saving/build_info.hpp"
#include "harness/analysis/verdict/verdict.hpp"
#include "harness/api/driver.hpp"
#include "harness/base/process/process.hpp"
#include "harness/base/redact.hpp"
#include "harness/job/faults/proxy/serve.hpp"
#include "harness/job/option.hpp"
#include "harness/job/redaction.hpp"
#include "program/commands/help/help_page.hpp"
#include "program/options/commands.hpp"
#include "program/options/declare.hpp"
#include "program/options/password_command.hpp"
#include "program/options/resume.hpp"
#include "runner/clients/client_check.hpp"
#include "runner/console/about.hpp"
#include "runner/console/standard_streams.hpp"
#include "runner/console/terminal.hpp"
#include "runner/execution/execute.hpp"
#include "runner/execution/participants.hpp"
#include "studies/audit/proxy_check.hpp"

namespace lockmark::cli {
namespace {

// The groups of commands in --help and in the manual page.
namespace heading {
constexpr const char* getting_started = "Get started";
constexpr const char* performance = "Measure performance";
constexpr const char* correctness = "Test correctness";
constexpr const char* servers = "Manage servers";
constexpr const char* distributed = "Generate load from several machines";
constexpr const char* documentation = "Get help";
}  // namespace heading

struct row {
  const char* group;
  const char* name;
  const char* help;
  command_action (*declare)(CLI::App&, const context&);
};

constexpr row commands[] = {
    {heading::getting_started, "try", "see how a common Redis lock recipe fails, and how to fix it",
     try_command},
    {heading::getting_started, "list", "list the locks, or describe one with its options",
     list_command},
    {heading::getting_started, "job", "list the built-in jobs, or show or explain a job",
     job_command},
    {heading::getting_started, "init", "write an example adapter for your own lock client",
     init_command},
    {heading::getting_started, "fetch", "download a shipped lock client, such as Redisson",
     fetch_command},
    {heading::performance, "run", "load-test a lock with one job", run_command},
    {heading::performance, "table", "benchmark several locks and print a comparison table",
     table_command},
    {heading::performance, "capacity", "check whether a lock sustains a rate, and plan for it",
     capacity_command},
    {heading::performance, "gate", "detect regressions between two client builds, locks or servers",
     gate_command},
    {heading::performance, "report", "print a saved result again, or compare two tables",
     report_command},
    {heading::correctness, "audit", "find bugs in a lock client with contract checks and faults",
     audit_command},
    {heading::correctness, "faults",
     "inject server, client and network faults and check lock safety", faults_command},
    {heading::correctness, "claims", "test common claims about distributed locks", claims_command},
    {heading::servers, "doctor", "check connectivity, permissions and server settings",
     doctor_command},
    {heading::servers, "clean", "list and remove the data that earlier runs left on a server",
     clean_command},
    {heading::servers, "up", "start local servers and leave them running", up_command},
    {heading::servers, "down", "stop local servers started by lockmark up", down_command},
    {heading::servers, "status", "show local servers started by lockmark up", status_command},
    {heading::distributed, "agent", "generate load for a coordinator on another machine",
     agent_command},
    {heading::distributed, "invitation",
     "create credentials for a coordinator and its agents in advance", invitation_command},
    {heading::distributed, "merge", "merge partial results saved by agents", merge_command},
    {heading::documentation, "help", "explain a command, a verdict, a metric or a concept",
     help_command},
    {heading::documentation, "man", "print the manual page", man_command},
    {heading::documentation, "completion", "print a shell completion script", completion_command},
};

// `ps` shows this very memory for this process and its forks.
void hide_secrets(int argc, char** argv) {
  const auto redacted = config::redacted_arguments({argv, argv + argc});
  for (int i = 1; i < argc; ++i) {
    const std::string_view text = argv[i];
    const std::string& shown = redacted[static_cast<std::size_t>(i)];
    if (shown == text) continue;
    const auto same = std::ranges::mismatch(text, shown).in1 - text.begin();
    std::fill(argv[i] + same, argv[i] + text.size(), '*');
  }
}

int fail(const std::string& sentence) {
  print_message("lockmark: " + without_logins(sentence));
  return 2;
}

// The command that the words name, if any.
const row* command_of(const std::vector<std::string>& words) {
  if (words.size() < 2) return nullptr;
  const auto* const found = std::ranges::find(commands, words[1], &row::name);
  return found == std::end(commands) ? nullptr : found;
}

// lockmark alone means -h, and lockmark help [COMMAND] means --help. lockmark help TOPIC is a
// command.
std::vector<std::string> with_help_as_option(std::vector<std::string> words) {
  if (words.size() == 1) words.emplace_back("-h");
  if (words.size() == 2 && words[1] == "help") words[1] = "--help";
  if (words[1] == "help" && command_of({words[0], words[2]}) != nullptr) {
    words.erase(words.begin() + 1);
    words.emplace_back("--help");
  }
  return words;
}

// A word that should be a command and is none.
int fail_unknown(const std::string& word) {
  std::vector<std::string> known;
  for (const row& r : commands) known.emplace_back(r.name);
  return fail(fmt::format("'{}' is not a command; did you mean {}? See lockmark --help",
                          config::redacted_argument(word), config::nearest_name(word, known)));
}

// For parser errors, which quote unexpected words.
int fail_to_parse(std::string sentence, const std::vector<std::string>& words) {
  for (const std::string& word : words) {
    if (const auto shown = config::redacted_argument(word); shown != word) {
      const auto at = sentence.find(word);
      if (at != sentence.npos) sentence.replace(at, word.size(), shown);
    }
  }
  const row* const command = command_of(words);
  return fail(fmt::format("{}; see lockmark {}{}--help",
                          config::without_quoted_credentials(sentence, words),
                          command == nullptr ? "" : command->name, command == nullptr ? "" : " "));
}

// The number of letters that only one of the two words has.
std::size_t unshared_letters(const std::string& one, const std::string& other) {
  std::map<char, int> surplus;
  for (const char c : one) ++surplus[c];
  for (const char c : other) --surplus[c];
  std::size_t count = 0;
  for (const auto& [letter, more] : surplus) count += static_cast<std::size_t>(std::abs(more));
  return count;
}

// The option of the command that is closest to `typed`, such as "--hold" for "--hodl". Empty if
// none is close.
std::string similar_option(const CLI::App& command, const std::string& typed) {
  const std::string name = typed.substr(std::min(typed.find_first_not_of('-'), typed.size()));
  if (name.size() < 2) return "";
  std::vector<std::string> close;
  for (const CLI::Option* option : command.get_options()) {
    if (option->get_group().empty()) continue;  // hidden
    for (const std::string& known : option->get_lnames()) {
      const bool is_abbreviated = name.size() > 2 && known.starts_with(name);
      const std::size_t allowed = name.size() > 3 ? 2 : 1;
      if (is_abbreviated || unshared_letters(name, known) <= allowed) close.push_back(known);
    }
  }
  if (close.empty()) return "";
  const auto has_same_letters = [&name](const std::string& known) {
    return unshared_letters(name, known) == 0;
  };
  const auto transposed = std::ranges::find_if(close, has_same_letters);
  return "--" + (transposed != close.end() ? *transposed : config::nearest_name(name, close));
}

// " (did you mean --hold?)" if the first unexpected flag resembles an option of the command.
std::string suggestion(const CLI::App& app, const std::vector<std::string>& extra) {
  const auto flag = std::ranges::find_if(extra, [](const auto& w) { return w.starts_with('-'); });
  if (flag == extra.end() || app.get_subcommands().empty()) return "";
  const std::string similar =
      similar_option(*app.get_subcommands().front(), flag->substr(0, flag->find('=')));
  return similar.empty() ? "" : fmt::format(" (did you mean {}?)", similar);
}

// The message for words that no option takes.
std::string unexpected(std::vector<std::string> extra, const std::vector<std::string>& words) {
  const std::vector<std::string> shown = config::redacted_arguments(words);
  bool has_pairs = false;
  for (std::string& word : extra) {
    has_pairs = has_pairs || (!word.starts_with('-') && word.find('=') != word.npos);
    const auto at = static_cast<std::size_t>(std::ranges::find(words, word) - words.begin());
    word = at < shown.size() ? shown[at] : std::string(hidden);
  }
  return fmt::format(
      "unexpected arguments: {}{}", fmt::join(extra, " "),
      has_pairs ? " (put a connection string in quotes, and --set before a job key)" : "");
}

// An option that takes one value and was given several, or null.
const CLI::Option* repeated_option(const CLI::App& app) {
  for (const CLI::Option* option : app.get_options()) {
    const bool takes_one = option->get_items_expected_max() == 1 &&
                           option->get_multi_option_policy() == CLI::MultiOptionPolicy::Throw;
    if (takes_one && option->count() > 1) return option;
  }
  return app.get_subcommands().empty() ? nullptr : repeated_option(*app.get_subcommands().front());
}

int run(const std::vector<std::string>& given, const catalogue& known, machine& host) {
  std::vector<std::string> words = take_password_command(given);
  const bool has_typed_password_command = words.size() < given.size();
  words = with_help_as_option(words);
  const row* const command = command_of(words);
  if (!words[1].starts_with('-') && command == nullptr) return fail_unknown(words[1]);
  if (command != nullptr) {
    const context unused{known, {}};
    words = with_saved_options(
        words, [&](CLI::App& to) { return command->declare(to, unused); },
        has_typed_password_command);
  }
  CLI::App app{"Load-test distributed locks and check that they provide mutual exclusion.",
               "lockmark"};
  app.require_subcommand(1);
  app.set_help_flag("-h,--help", "print the short (-h) or the complete help");
  app.formatter_fn([&words](const CLI::App* shown, const std::string&, CLI::AppFormatMode) {
    return help_page(*shown, help_width(), std::ranges::count(words, "--help") == 0);
  });
  bool verbose = false;
  CLI::Option* const with_all = app.add_flag(
      "--verbose", verbose, "with --version, also print the revision, compiler and libraries");
  with_all->needs(app.set_version_flag("--version",
                                       [&verbose] {
                                         return verbose ? about()
                                                        : lockmark::run::this_build().version;
                                       })
                      ->description("print the version and exit"));
  app.footer(
      "Run lockmark help COMMAND for a command's options and exit statuses.\n"
      "Run lockmark help TOPIC to read about verdicts, metrics, closed-loop, hand-off, bounds, "
      "safety or exit-status.\n\n"
      "Examples:\n"
      "  lockmark try\n"
      "  lockmark table --on local:redis\n"
      "  lockmark run contended --on local:redis");
  const context c{known, config::redacted_arguments(words), check_proxy_is_used, &host};
  int status = 2;
  for (const row& r : commands) {
    // Only the commands that describe the others need their options.
    if (command != nullptr && command != &r && command->group != heading::documentation) continue;
    CLI::App* const sub = app.add_subcommand(r.name, r.help)->group(r.group);
    sub->footer("");  // do not inherit the program's footer
    sub->final_callback([&status, action = r.declare(*sub, c)] { status = action(); });
  }
  try {
    app.parse(std::vector<std::string>(words.rbegin(), words.rend() - 1));
  } catch (const CLI::ExtrasError&) {
    const std::vector<std::string> extra = app.remaining(true);
    return fail_to_parse(unexpected(extra, words) + suggestion(app, extra), words);
  } catch (const CLI::ArgumentMismatch& e) {
    const CLI::Option* const repeated = repeated_option(app);
    return fail_to_parse(repeated ? repeated->get_name() + " can be given only once" : e.what(),
                         words);
  } catch (const CLI::ParseError& e) {
    if (e.get_exit_code() != 0) return fail_to_parse(e.what(), words);
    std::ostringstream help;
    status = app.exit(e, help);
    print_result(help.str());
  }
  return status;
}

}  // namespace

int run_program(int argc, char** argv, const context* instead) {
  const std::vector<std::string> words(argv, argv + argc);
  try {
    protect_standard_streams();
    hide_secrets(argc, argv);
    raise_descriptor_limit();
    // Internal commands, which appear in no help.
    if (words.size() == 2 && words[1] == "participant") return be_participant(catalogue());
    if (words.size() == 2 && words[1] == "proxy") {
      return faults::serve_proxies(STDIN_FILENO, STDOUT_FILENO);
    }
    const int status = instead != nullptr ? run(words, instead->known, *instead->host)
                                          : run(words, catalogue(), this_machine());
    check_standard_output();
    return status;
  } catch (const local::start_error& e) {
    if (!e.log().empty()) fmt::print(stderr, "{}\n", e.log());
    return fail(e.what());
  } catch (const interrupted_error& e) {
    fail(e.what());
    return 3;
  } catch (const std::bad_alloc&) {
    return fail("out of memory; use fewer keys or clients, or raise the memory limit");
  } catch (const std::exception& e) {
    // usage_error, no_server, config_error, write_error and library exceptions: sentences.
    fail(config::without_quoted_credentials(e.what(), words));
    const bool was_interrupted =
        interrupts_so_far() > 0 && dynamic_cast<const no_server*>(&e) != nullptr;
    if (was_interrupted) return 3;
    const auto failed = verdicts::ledger_of_error(e.what(), verdicts::kind_of_error(e));
    return verdicts::conclude(failed).exit_status();
  }
}

}  // namespace lockmark::cli
