#include "program/options/foreign_folder.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

#include "harness/base/errors.hpp"
#include "harness/base/files.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/input_file.hpp"
#include "harness/base/process/password_command.hpp"
#include "harness/base/redact.hpp"
#include "harness/base/strings.hpp"
#include "harness/job/job.hpp"
#include "harness/job/job_keys.hpp"
#include "harness/job/settings.hpp"
#include "harness/job/target/scheme.hpp"
#include "harness/job/target/url.hpp"
#include "runner/console/progress.hpp"
#include "runner/console/terminal.hpp"
#include "runner/saving/folder_origin.hpp"
#include "runner/saving/latest_result.hpp"
#include "studies/gate/bench/gate_side.hpp"
#include "workloads/jobs.hpp"

namespace lockmark::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view output_file_options =
    "--junit --history --otava --benchmark-json --bencher-json --invitation";

void refuse_special_entries(const fs::path& folder, bool allows_links) {
  std::error_code unknown;
  for (const auto& entry : fs::directory_iterator(folder, unknown)) {
    const bool is_link = entry.is_symlink(unknown);
    if (is_link ? allows_links : !entry.is_other(unknown)) continue;
    throw usage_error("--resume: {} is {}; remove it", printable(entry.path().string()),
                      is_link ? "a symbolic link" : "not a regular file");
  }
}

// Whether the file is in the folder, and is not reached through a link.
bool is_inside(const fs::path& folder, const fs::path& file) {
  std::error_code unknown;
  const fs::path real_folder = fs::canonical(folder, unknown);
  const fs::path real_file = fs::weakly_canonical(fs::absolute(file, unknown), unknown);
  return !unknown && real_file.string().starts_with(real_folder.string() + "/") &&
         !fs::is_symlink(file, unknown);
}

constexpr std::string_view public_parameters =
    "tls sslmode ca verify server-name nat writers quota-percent";

// `source` is a word of scheme::implicit_secrets.
bool has_implicit_secret(std::string_view source) {
  if (!source.starts_with("~/")) return std::getenv(std::string(source).c_str()) != nullptr;
  const char* const home = std::getenv("HOME");
  return home == nullptr || has_file(std::filesystem::path(home) / source.substr(2));
}

// What a login with this URL may send. Empty if there is nothing.
std::string secret_for(const config::url& url, const config::scheme& scheme) {
  for (const auto& [name, value] : url.query) {
    if (!matches_any(public_parameters, name)) return "the credentials that its URL names";
  }
  if (!url.user.empty() && has_password_command()) return "the output of your password command";
  for (const std::string_view source : split(scheme.implicit_secrets, ' ')) {
    if (!source.empty() && has_implicit_secret(source)) return fmt::format("your {}", source);
  }
  return "";
}

// Finds out whether saved options would run a program or send a secret of this user. It reads the
// job and target files that they name, but runs nothing and reads no secret. Whatever it cannot
// show to be harmless is listed too.
class action_finder {
 public:
  explicit action_finder(const texts_by_name& known_files) : known_files_(known_files) {}

  void check_option(const std::string& name, const std::string& value) {
    if (name == "--on") check_target(value);
    if (name == "--targets") check_targets_file(value);
    if (name == "--client") check_client(value);
    if (name == "--trace") check_trace(value);
    if (name == "--set") check_setting(value);
    if (name == "--sweep") check_sweep(value);
    if (matches_any("--baseline --candidate", name)) check_side(value);
    if (name.empty() || matches_any("--scenarios --locks", name)) check_job_file(value);
    if (matches_any("--launch --remote-program", name)) add("run", value);
    if (name == "--hosts") add("log in with ssh, and send the target's credentials to", value);
    if (name == "--listen") add("send the target's credentials to agents that join at", value);
    if (name == "--identity") add("admit the agents that hold the invitation of", value);
  }

  void check_job_file(const std::string& file) {
    if (!has_file(file)) return;
    or_else("use the job", file,
            [&] { check_job(config::draft_job(config::read_job_file(file), file)); });
  }

  std::vector<std::string> take() { return std::move(actions_); }

 private:
  void add(std::string_view verb, const std::string& object) {
    std::string action =
        fmt::format("{} {}", verb, lockmark::without_secrets(object, credentials_in(object)));
    if (std::ranges::count(actions_, action) == 0) actions_.push_back(std::move(action));
  }

  // Lists the object itself if it cannot be checked.
  template <class Check>
  void or_else(std::string_view verb, const std::string& object, Check check) {
    try {
      check();
    } catch (const std::exception&) {
      add(verb, object);
    }
  }

  void check_target(const std::string& target) {
    const config::scheme* const scheme = config::find_scheme(target.substr(0, target.find(':')));
    if (scheme != nullptr && scheme->form == config::target_form::command) {
      return add("run", target.substr(target.find(':') + 1));
    }
    if (scheme != nullptr && scheme->form != config::target_form::network) {
      // A server setting can load a module.
      if (target.find('?') != target.npos) add("start servers with the settings", target);
      return;
    }
    const auto url = config::split_url(target);
    const bool is_understood = scheme != nullptr && url;
    const std::string secret = is_understood ? secret_for(*url, *scheme) : "any credentials";
    if (!secret.empty()) add(fmt::format("send {} to", secret), target);
  }

  void check_targets_file(const std::string& file) {
    if (std::error_code unknown; !std::filesystem::exists(file, unknown)) return;
    if (!has_file(file)) return add("use the targets in", file);
    or_else("use the targets in", file, [&] {
      const std::string text = read_input_file(file, max_config_bytes);
      for (const config::setting& s : config::read_settings(text, file)) check_target(s.text);
    });
  }

  // Anything but a file is a client that comes with lockmark.
  void check_client(const std::string& client) {
    if (has_file(client)) add("run the adapter", client);
  }

  // Messages quote the rows of a trace. A known one is refused later if it has changed.
  void check_trace(const std::string& file) {
    if (!file.empty() && !known_files_.contains(file)) add("read the trace", file);
  }

  void check_job(const config::job& job) {
    using enum config::key_content;
    for (const auto& [key, file] : config::settings_with(trace_path, job)) check_trace(file);
    for (const auto& [key, url] : config::settings_with(target_url, job)) {
      if (!url.empty()) check_target(url);
    }
    for (const auto& [name, value] : job.options) {
      if (name == "command") add("run", value);
      if (name == "client") add("run the adapter", value);
      if (name == "config") add("load the client configuration", value);
      if (name == "server") check_target(value);
    }
    for (const auto& [key, value] : config::settings_with(fault_commands, job)) {
      if (key.ends_with(".command") || key.ends_with(".undo")) add("run", value);
    }
  }

  void check_setting(const std::string& setting) {
    or_else("set", setting, [&] {
      config::job job;
      config::apply_set(job, setting);
      check_job(job);
    });
  }

  // KEY=A,B,C. The other keys are harmless, and some of them are not job keys.
  void check_sweep(const std::string& sweep) {
    const std::string key = sweep.substr(0, sweep.find('=') + 1);
    const config::job_key* const row = config::find_job_key(sweep.substr(0, sweep.find('=')));
    const bool is_plain = row == nullptr || row->content == config::key_content::ordinary;
    if (is_plain && !matches_any("options* faults* trace* resource*", sweep)) return;
    for (const std::string_view value : split(std::string_view(sweep).substr(key.size()), ',')) {
      check_setting(key + std::string(value));
    }
  }

  void check_side(const std::string& side) {
    for (const std::string& word : words_of(side)) {
      const std::string value = word.substr(word.find('=') + 1);
      if (word.starts_with("on=")) {
        check_target(value);
      } else if (word.starts_with("with=")) {
        add("run", value);
      } else if (word.starts_with("client=")) {
        check_client(value);
      } else if (!matches_any("clients=* rate=*", word)) {
        check_setting(word);
      }
    }
  }

  const texts_by_name& known_files_;
  std::vector<std::string> actions_;
};

// Phrases such as "run ./start.sh". Relative paths start in the current directory.
// `known_files` are those whose contents the folder's author has seen.
std::vector<std::string> actions_needing_consent(const std::vector<option_value>& saved,
                                                 const texts_by_name& known_files) {
  action_finder finder(known_files);
  for (const option_value& option : saved) finder.check_option(option.name, option.value);
  // A file takes precedence over the built-in job of the same name.
  for (const auto& [name, text] : workloads::shipped_jobs()) {
    finder.check_job_file(name);
    finder.check_job_file(std::filesystem::path(name).filename());
  }
  return finder.take();
}

}  // namespace

void refuse_special_files(const fs::path& folder, const result_index& index) {
  refuse_special_entries(folder, true);
  for (const indexed_run& entry : index.runs) {
    const fs::path run = folder / entry.run;
    if (std::error_code missing; fs::is_symlink(run, missing)) {
      throw usage_error("--resume: {} is a symbolic link; remove it", printable(run.string()));
    }
    refuse_special_entries(run, false);
  }
}

void skip_outside_outputs(const fs::path& folder, std::vector<option_value>& saved) {
  const auto is_outside = [&folder](const option_value& option) {
    return matches_any(output_file_options, option.name) && !is_inside(folder, option.value);
  };
  const bool loses_history = std::ranges::any_of(saved, [&](const option_value& option) {
    return option.name == "--history" && is_outside(option);
  });
  std::erase_if(saved, [&](const option_value& option) {
    const bool needs_history = option.name == "--otava" && loses_history;
    if (!is_outside(option) && !needs_history) return false;
    print_message(fmt::format(
        "lockmark: warning: skipping the saved {} {}, because the folder was made elsewhere and {} "
        "is outside it; give the option again to write that file",
        option.name, printable(option.value), is_outside(option) ? "this path" : "its history"));
    return true;
  });
}

std::vector<option_value> exposed_inputs(const fs::path& folder, const result_index& index,
                                         std::vector<option_value> saved) {
  const fs::path shared = shared_folder(folder, index);
  const fs::path& top = shared.empty() ? folder : shared;
  const bool is_original = is_untouched_original(folder, index) && is_private_to_user(top);
  std::erase_if(saved, [&](const option_value& option) {
    const bool is_input = option.name.empty() || matches_any("--scenarios --targets", option.name);
    // The file itself may have been replaced by a link.
    const bool travels = is_inside(top, fs::path(option.value).replace_filename("any"));
    return !is_input || !travels || (is_original && is_private_to_user(option.value));
  });
  return saved;
}

void require_consent(const fs::path& folder, const result_index& index,
                     const std::vector<option_value>& saved, bool has_agreed) {
  if (saved.empty() && is_own_folder(folder, index)) return;
  const std::vector<std::string> actions = actions_needing_consent(saved, index.files);
  if (actions.empty()) return;
  std::error_code unknown;
  print_message(fmt::format(
      "lockmark: {} may have been made or changed by someone else. Resuming it in {} {}:",
      printable(folder.string()), printable(fs::current_path(unknown).string()),
      has_agreed ? "will" : "would"));
  for (const std::string& action : actions) fmt::print(stderr, "  {}\n", printable(action));
  for (const option_value& option : saved) {
    if (!matches_any(output_file_options, option.name)) continue;
    fmt::print(stderr, "  write {}\n", printable(option.value));
  }
  if (has_agreed || (isatty(STDIN_FILENO) != 0 && ask_yes_or_no("Continue?"))) return;
  throw usage_error("--resume: nothing was run or sent; add --yes if you trust this folder");
}

}  // namespace lockmark::cli
