#include "drivers/exec/sources/fingerprint.hpp"

#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <set>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "drivers/exec/sources/adapter_dependencies.hpp"
#include "drivers/exec/sources/adapter_files.hpp"
#include "drivers/exec/sources/dependency_list.hpp"
#include "drivers/exec/sources/library_files.hpp"
#include "drivers/exec/sources/sha256.hpp"
#include "harness/base/errors.hpp"
#include "harness/base/files.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/process/child_process.hpp"
#include "harness/base/redact.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::exec {
namespace {

using std::filesystem::path;

// Hashes the sources and dependencies of a client into the parts of its fingerprint.
// Reads at most 1 GiB. Files beyond that count by their size, and make the fingerprint partial.
class code_digest {
 public:
  void add(const local_sources& sources);
  // Skips files that were added as sources, so add those first.
  void add(const dependency_list& list);
  void add_gap(std::string reason) { gaps_.insert(std::move(reason)); }

  client_snapshot finish(std::string name) const;

 private:
  struct entry {
    std::set<std::string> versions;
    std::set<std::string> contents;
  };

  std::string digest_of(const std::filesystem::path& file);
  void add_dependency(const listed_dependency& dependency);

  std::map<std::pair<std::string, std::string>, entry> parts_;  // by kind and name
  std::set<std::filesystem::path> sources_;                     // canonical
  std::map<std::filesystem::path, std::string> files_;
  std::set<std::string> gaps_;
  std::uintmax_t bytes_ = 0;
};

constexpr std::uintmax_t max_hashed_bytes = std::uintmax_t{1} << 30U;
constexpr std::size_t max_parts_of_a_kind = 200;

std::string short_digest(const std::string& text) {
  constexpr std::size_t digits = 16;
  return sha256_of_text(text).substr(0, digits);
}

path real_path(const path& file) {
  std::error_code unknown;
  return std::filesystem::canonical(file, unknown);
}

// The digest of a short password could be reversed.
bool may_hold_a_secret(const path& file) {
  const path type = file.extension();
  return (type.empty() || type == ".txt") && names_a_secret(file.stem().string());
}

// The name of an adapter's own file does not affect what it does.
std::string hashed_line(const code_part& part) {
  return fmt::format("{}\t{}\t{}\n", part.kind, part.kind == "adapter" ? "" : part.name,
                     part.digest);
}

// Keeps run.json small by making one part of the last ones of each kind.
std::vector<code_part> folded(const std::vector<code_part>& all) {
  std::vector<code_part> kept;
  std::size_t of_kind = 0;
  for (const code_part& part : all) {
    if (kept.empty() || kept.back().kind != part.kind) of_kind = 0;
    if (++of_kind <= max_parts_of_a_kind) {
      kept.push_back(part);
      continue;
    }
    if (of_kind == max_parts_of_a_kind + 1) kept.push_back({part.kind, "(all others)", "", ""});
    kept.back().digest = short_digest(kept.back().digest + hashed_line(part));
  }
  return kept;
}

std::string code_digest::digest_of(const path& file) {
  if (const auto known = files_.find(file); known != files_.end()) return known->second;
  std::error_code unreadable;
  const std::uintmax_t size = std::filesystem::file_size(file, unreadable);
  if (!unreadable && size > max_hashed_bytes - bytes_) {
    add_gap("the files exceed 1 GiB, so only the size of some is covered");
    return std::to_string(size);
  }
  std::string digest = unreadable ? "" : sha256_of_file(file);
  if (digest.empty()) {
    add_gap(fmt::format("{} cannot be read", file.filename().string()));
    return digest;
  }
  bytes_ += size;
  return files_[file] = digest;
}

void code_digest::add(const local_sources& sources) {
  const path& adapter = sources.files.front();
  for (const path& file : sources.files) {
    if (file != adapter && (is_output_file(file) || may_hold_a_secret(file))) continue;
    const std::string name = file.lexically_relative(adapter.parent_path());
    parts_[{file == adapter ? "adapter" : "source", name}].contents.insert(digest_of(file));
    sources_.insert(real_path(file));
  }
  gaps_.insert(sources.gaps.begin(), sources.gaps.end());
}

void code_digest::add(const dependency_list& list) {
  for (const listed_dependency& dependency : list.dependencies) add_dependency(dependency);
  gaps_.insert(list.gaps.begin(), list.gaps.end());
}

// The version stands for native code, which differs between platforms and between builds.
void code_digest::add_dependency(const listed_dependency& dependency) {
  std::set<std::string> contents;
  bool needs_version = dependency.paths.empty();
  for (const std::string& place : dependency.paths) {
    const bool is_folder = is_existing_folder(place);
    const library_listing listing =
        is_folder ? library_files(place) : library_listing{.files = {path(place)}};
    if (!listing.is_complete) add_gap(fmt::format("{} is too large to search", dependency.name));
    for (const path& file : listing.files) {
      const bool is_native = file.extension() == ".so" || file.extension() == ".node";
      if (is_native && !dependency.version.empty()) {
        needs_version = true;
      } else if (!sources_.contains(real_path(file))) {
        const path name = is_folder ? file.lexically_relative(place) : file.filename();
        contents.insert(fmt::format("{}\t{}", name.string(), digest_of(file)));
      }
    }
  }
  if (needs_version && !dependency.version.empty()) contents.insert(dependency.version);
  if (contents.empty()) return;
  entry& part = parts_[{"dependency", dependency.name}];
  part.contents.merge(contents);
  if (!dependency.version.empty()) part.versions.insert(dependency.version);
}

client_snapshot code_digest::finish(std::string name) const {
  std::vector<code_part> parts;
  parts.reserve(parts_.size());
  std::string lines;
  for (const auto& [key, part] : parts_) {
    parts.push_back({.kind = key.first,
                     .name = key.second,
                     .version = joined(part.versions),
                     .digest = short_digest(joined(part.contents, {}, "\n"))});
    lines += hashed_line(parts.back());
  }
  return {.code = {.name = std::move(name),
                   .fingerprint = short_digest(lines),
                   .parts = folded(parts),
                   .gaps = {gaps_.begin(), gaps_.end()}},
          .files = files_};
}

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

std::string client_snapshot::changed_file() const {
  for (const auto& [file, digest] : files) {
    if (!has_file(file) || sha256_of_file(file) != digest) return file.filename();
  }
  return "";
}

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
