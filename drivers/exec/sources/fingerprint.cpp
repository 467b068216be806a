#include "drivers/exec/sources/fingerprint.hpp"

#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <system_error>

#include "drivers/exec/sources/adapter_files.hpp"
#include "drivers/exec/sources/library_files.hpp"
#include "drivers/exec/sources/sha256.hpp"
#include "harness/base/errors.hpp"
#include "harness/base/files.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/process/child_process.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::exec {
namespace {

using std::filesystem::path;
using word_list = std::vector<std::string>;

constexpr const char* unlisted_gap = "its dependencies could not be listed";

std::string contents_of(int descriptor) {
  std::string text;
  std::array<char, 4'096> block{};
  while (true) {
    const auto got = pread(descriptor, block.data(), block.size(), static_cast<off_t>(text.size()));
    if (got <= 0) return text;
    text.append(block.data(), static_cast<std::size_t>(got));
  }
}

// The first line of a memo. It is a digest, because a user's command may contain a secret.
std::string memo_heading(const word_list& command) {
  return sha256_of_text(joined(command, {}, "\n")) + "\n";
}

void save_memo(const path& file, const std::string& text) {
  try {
    write_whole_file(file, text);
  } catch (const file_error&) {
    return;  // the next process runs the script again
  }
}

// Runs a script of clients/. Its errors are dropped, because starting the client repeats them.
dependency_list list_dependencies(const word_list& command, const std::string& client,
                                  const inspection_options& options) {
  constexpr std::chrono::milliseconds step{100};
  constexpr std::chrono::minutes limit{3};
  const std::string heading = memo_heading(command);
  if (const std::string memo = readable_text(options.memo); memo.starts_with(heading)) {
    return parse_dependency_list(memo.substr(heading.size()));
  }
  const unique_fd output{memfd_create("dependencies", MFD_CLOEXEC)};
  if (!output) return {.dependencies = {}, .gaps = {unlisted_gap}};
  const child_options start{.program = command.front(),
                            .arguments = {command.begin() + 1, command.end()},
                            .descriptors = {{STDIN_FILENO, child_options::null_device},
                                            {STDOUT_FILENO, output.get()},
                                            {STDERR_FILENO, child_options::null_device}}};
  child_process script = child_process::guarded(start, output.get());
  for (auto waited = step; !script.exits_within(step); waited += step) {
    if (options.is_cancelled && options.is_cancelled()) {
      return {.dependencies = {}, .gaps = {unlisted_gap}};
    }
    if (waited < limit) continue;
    throw usage_error(
        "{}: installing its dependencies and building it took more than {} minutes; check that its "
        "package registry can be reached, or install the dependencies first",
        client, limit.count());
  }
  const bool has_failed = script.wait() != 0;
  const std::string text = contents_of(output.get());
  if (!has_failed && !options.memo.empty()) save_memo(options.memo, heading + text);
  dependency_list list = parse_dependency_list(text);
  if (has_failed) list.gaps.emplace_back(unlisted_gap);
  return list;
}

// Runs clients/describe. A command works without that folder, as on an agent that got only the
// binary.
dependency_list describe_client(word_list arguments, const std::string& client,
                                const inspection_options& options) {
  try {
    arguments.insert(arguments.begin(), adapter_sources() / "describe");
  } catch (const usage_error&) {
    return {.dependencies = {},
            .gaps = {"listing its dependencies needs a full installation of lockmark"}};
  }
  return list_dependencies(arguments, client, options);
}

word_list launch_words(const local_sources& sources) {
  code_digest digest;
  digest.add(sources);
  dependency_list others;
  for (const path& file : sources.unsent) {
    const std::string name = file.lexically_relative(sources.files.front().parent_path());
    others.dependencies.push_back({.name = name, .version = "", .paths = {file}});
  }
  digest.add(others);
  const client_code code = digest.finish("").code;
  // Checkouts that may differ in files outside the digest must not share a cache entry.
  const std::string place = code.gaps.empty() ? "" : sources.files.front().string();
  return {adapter_sources() / "launch", "--sources", code.fingerprint + place,
          sources.files.front()};
}

client_snapshot inspect_file(const std::string& file, const inspection_options& options) {
  local_sources sources = find_local_sources(file);
  dependency_list list;
  // A build can generate sources, such as a file with the version.
  for (int attempt = 0; attempt < 2; ++attempt) {
    const word_list launch = launch_words(sources);
    word_list command = launch;
    command.insert(command.begin() + 1, "--describe");
    if (options.may_rebuild && !sources.gaps.empty()) {
      command.insert(command.begin() + 1, "--rebuild");
    }
    list = list_dependencies(command, file, options);
    sources = find_local_sources(file);
    if (launch_words(sources) == launch) break;
  }
  code_digest digest;
  digest.add(sources);
  digest.add(list);
  return digest.finish(file);
}

// The name of an interpreter or a wrapper without its version, or else an empty text. These
// programs belong to the machine, so they may differ between agents.
std::string runtime_of(const path& program) {
  const std::string file = program.filename();
  std::string name = file.substr(0, file.find_first_of("0123456789"));
  const bool is_version = file.find_first_not_of("0123456789.", name.size()) == std::string::npos;
  if (name == "pypy") name = "python";
  if (name == "nodejs") name = "node";
  const auto runtimes = split(
      "python node java sh bash dash zsh ruby perl php lua luajit dotnet deno bun go cargo npm npx "
      "uv poetry pipenv bundle mvn gradle docker podman ssh env nice taskset numactl timeout sudo",
      ' ');
  return is_version && std::ranges::count(runtimes, name) > 0 ? name : "";
}

path program_file(const std::string& word) {
  const char* const folders = std::getenv("PATH");
  if (word.find('/') != std::string::npos || folders == nullptr) return word;
  for (const std::string_view folder : split(folders, ':')) {
    path file = path(folder) / word;
    if (has_file(file) && access(file.c_str(), X_OK) == 0) return file;
  }
  return word;
}

// Other arguments are neither hashed nor named. They may be secrets, or files that the client
// writes.
client_snapshot inspect_command(const word_list& words, const inspection_options& options) {
  const std::string runtime = runtime_of(words.front());
  code_digest digest;
  word_list name{words.front()};
  bool has_program = runtime.empty();
  if (has_program) digest.add(find_local_sources(program_file(words.front())));
  for (std::size_t i = 1; i < words.size(); ++i) {
    const std::string& option = words[i - 1];
    const bool may_be_program = !has_program && !option.starts_with("--");
    const bool is_code = has_file(words[i]) && runtime_of(words[i]).empty() &&
                         (is_adapter_source(words[i]) || may_be_program);
    if (is_code) digest.add(find_local_sources(words[i]));
    const bool is_class_path =
        option == "-cp" || option == "-classpath" || option == "--class-path";
    const bool names_code = (runtime == "python" && option == "-m") || is_class_path;
    if (is_code || names_code) name.push_back(words[i]);
    has_program = has_program || is_code || names_code;
  }
  const std::string client = joined(name, {}, " ");
  if (runtime.empty()) {
    digest.add(describe_client({"program", program_file(words.front())}, client, options));
  } else if (runtime == "python" || runtime == "node" || runtime == "java") {
    word_list arguments = words;
    arguments.insert(arguments.begin(), runtime);
    digest.add(describe_client(arguments, client, options));
  } else {
    digest.add_gap(fmt::format("lockmark cannot tell which code {} loads", runtime));
  }
  const auto is_setting = [&name](const std::string& word) {
    return std::ranges::count(name, word) == 0 && word != "-m" && word != "-jar" && word != "-u";
  };
  if (std::ranges::any_of(words, is_setting)) {
    digest.add_gap("the command has arguments, which may select other code");
  }
  return digest.finish(client);
}

}  // namespace

std::optional<client_snapshot> inspect_client(const client_choice& client,
                                              const inspection_options& options) {
  constexpr std::string_view backend = "exec/";
  const auto at = client.lock.find(backend);
  if (at == std::string::npos) return std::nullopt;
  if (const std::string shipped = client.lock.substr(at + backend.size()); shipped != "lock") {
    const path folder = std::filesystem::absolute(find_adapter(shipped, client.version));
    const std::string name = folder.parent_path().filename();
    code_digest digest;
    digest.add(describe_client({"fetched", folder.parent_path()}, name, options));
    return digest.finish(name);
  }
  if (!client.file.empty()) return inspect_file(client.file, options);
  const word_list words = words_in(client.command, " ");
  if (words.empty() || !has_file(program_file(words.front()))) return std::nullopt;
  return inspect_command(words, options);
}

word_list launch_command(const path& adapter) {
  return launch_words(find_local_sources(adapter));
}

}  // namespace lockmark::exec
